/// Queues of work on containers; the first that is not empty is served.
enum ContainerWork: CaseIterable {
    /// One that waits for its start holds memory and serves nobody.
    case start
    case create
    /// What is left of those that have ended is in nobody's way.
    case remove
}

/// What the agent has asked of the runtime: so much at once, and the rest waits for its turn.
struct ContainerOperations {
    typealias Operation = @Sendable () async -> Void
    private static let runningMax = 16

    private var waiting: [ContainerWork: [Operation]] = [:]
    private var running: [ContainerWork: Int] = [:]
    /// Whether a container may still come or start that nobody has seen yet.
    var isMaking: Bool { running[.start, default: 0] + running[.create, default: 0] > 0 }

    mutating func append(_ operation: @escaping Operation, to queue: ContainerWork) {
        waiting[queue, default: []].append(operation)
    }

    /// The next to begin, if one may; ``end(_:)`` is to follow it.
    mutating func begin() -> (queue: ContainerWork, operation: Operation)? {
        guard running.values.reduce(0, +) < Self.runningMax,
            let queue = ContainerWork.allCases.first(where: { waiting[$0]?.isEmpty == false }),
            let operation = waiting[queue]?.removeFirst()
        else { return nil }
        running[queue, default: 0] += 1
        return (queue, operation)
    }

    mutating func end(_ queue: ContainerWork) { running[queue, default: 0] -= 1 }

    /// The agent is no more, and the next one would know nothing of what is still made or started for this one. What
    /// was to be removed still is.
    mutating func withdraw() {
        waiting[.start] = nil
        waiting[.create] = nil
    }
}
