import APITypes
import Reports
import SwarmCore
import SwarmModel

extension TaskStatus {
    /// Whether the scheduler holds the task back because of a volume. The error then says what the user can do.
    var isPendingForVolume: Bool { state == .pending && [.volumeWait, .volumeLost].contains(reason) }
}

extension TaskSpec {
    var mountsLocalVolume: Bool { containerSpec?.mounts?.contains(where: \.isLocalVolume) == true }
}

extension VolumeStatus {
    /// Whether the service runs where the data is. Without a slot, any of its slots counts.
    func isFollowed(by service: ObjectID?, slot: Int? = nil) -> Bool {
        users.contains { $0.follows && $0.serviceID == service && ($0.slot == nil || slot == nil || $0.slot == slot) }
    }

    /// Why the latest move failed.
    var moveProblem: String? { failedMove.map { "volume \(name) could not move to node \($0.node): \($0.error)" } }
}

extension WaitEvidence {
    /// The reason of the findings that the client derives from tasks and volumes.
    static let volumeReason: String = "volume-wait"

    /// Adds what the service's volumes mean for the wait. `tasks` may be empty.
    mutating func add(_ volumes: [VolumeStatus], of service: Service, tasks: [SwarmTask]) {
        let used: [VolumeStatus] = volumes.filter { $0.isFollowed(by: service.id) }
        let wanted: TaskState = service.spec.isOneOff ? .complete : .running
        let waiting: [SwarmTask] = tasks.filter { $0.status.isPendingForVolume && $0.desiredState <= wanted }
        // A backup that holds no task back must not hide a crash loop.
        operations = used.compactMap(\.operation).filter { $0.action != .backup || !waiting.isEmpty }
        var problems: [String] = waiting.map { NodeDrainProgress.describe($0, service: service.spec.name) }
        if let update = service.updateStatus, update.state == "updating", let start = update.startedAt {
            problems = used.filter { $0.failedMove?.time ?? .zero >= start }.compactMap(\.moveProblem) + problems
        }
        guard let problem = problems.first else { return }
        findings.insert(Explanation.Finding(.problem, topic: "volume", reason: Self.volumeReason, problem), at: 0)
    }
}

/// The progress lines of the operations that a wait depends on.
struct VolumeProgressLines: Sendable {
    private(set) var operations: [VolumeOperationStatus] = []
    private var ended: Set<String> = []

    mutating func update(_ current: [VolumeOperationStatus]) {
        ended.formUnion(operations.map { $0.progressLine(showsBytes: false).key })
        operations = Dictionary(current.map { ($0.id, $0) }) { first, _ in first }.values.sorted { $0.id < $1.id }
        ended.subtract(operations.map { $0.progressLine(showsBytes: false).key })
    }

    /// The line of an operation that has ended is cleared.
    func lines(for console: Console) -> [ProgressLine] {
        ended.sorted().map { ProgressLine($0, "") } + operations.map { $0.progressLine(showsBytes: console.isTerminal) }
    }
}
