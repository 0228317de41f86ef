import SwarmCore

/// Queues of work on containers; the first that is not empty is served.
enum ContainerWork: CaseIterable {
    /// One that waits for its start holds memory and serves nobody.
    case start
    case create
    /// What is left of those that have ended is in nobody's way.
    case remove
}

/// What the agent has asked of the runtime: so much at once for each stack, and the rest waits for its turn.
struct ContainerOperations {
    typealias Operation = @Sendable () async -> Void

    /// Each call to containerd has a timeout.
    private var pool = SharedPool<UInt64>(
        PoolLimits("container operations on this node", places: 24, share: 16, reserved: 0, queue: .max, hold: nil))
    /// A claim is not tied to an operation. When it is granted, it goes to its owner's most urgent one.
    private var owners: [UInt64: PoolOwner] = [:]
    private var granted: ArraySlice<UInt64> = []
    private var lastClaim: UInt64 = 0
    private var waiting: [PoolOwner: [ContainerWork: ArraySlice<Operation>]] = [:]
    private var running: [UInt64: ContainerWork] = [:]
    /// Whether a container may still come or start that nobody has seen yet.
    var isMaking: Bool { running.values.contains { $0 != .remove } }

    mutating func append(_ operation: @escaping Operation, to queue: ContainerWork, for owner: PoolOwner = .noStack) {
        waiting[owner, default: [:]][queue, default: []].append(operation)
        lastClaim += 1
        owners[lastClaim] = owner
        if pool.claim(lastClaim, for: owner) == .granted { granted.append(lastClaim) }
    }

    /// The next to begin, if one may; ``end(_:)`` is to follow it.
    mutating func begin() -> (claim: UInt64, operation: Operation)? {
        while let claim = granted.popFirst(), let owner = owners.removeValue(forKey: claim) {
            guard let queue = ContainerWork.allCases.first(where: { waiting[owner]?[$0]?.isEmpty == false }),
                let operation = waiting[owner]?[queue]?.popFirst()
            else {
                // Its operation was withdrawn.
                waiting[owner] = nil
                end(claim)
                continue
            }
            if waiting[owner]?.values.allSatisfy(\.isEmpty) == true { waiting[owner] = nil }
            running[claim] = queue
            return (claim, operation)
        }
        return nil
    }

    mutating func end(_ claim: UInt64) {
        running[claim] = nil
        granted += pool.release(claim)
    }

    /// The agent is no more, and the next one would know nothing of what is still made or started for this one. What
    /// was to be removed still is.
    mutating func withdraw() { waiting = waiting.mapValues { $0.filter { $0.key == .remove } } }
}
