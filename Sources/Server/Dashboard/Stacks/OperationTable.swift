import APITypes
import SwarmCore
import SwarmModel

/// One run of `swarmctl` for a caller.
struct StackOperation: Sendable {
    enum State: String { case running, succeeded, failed, stopped, held }

    static let maximumOutputBytes: Int = 64 << 10

    let id: String
    let action: OperationOrder.Action
    let stack: String?
    let caller: Principal
    let startedAt: Timestamp
    /// Of the stack, when a plan began.
    var fingerprint: String?
    var output: [UInt8] = []
    var wasAskedToStop: Bool = false
    /// Nil while it runs.
    var report: JSONValue?

    var state: State {
        guard let report else { return .running }
        // An interrupted wait ends without an error, although it has seen no result.
        if wasAskedToStop { return .stopped }
        return report["Error"] != nil ? .failed : report["IsHeld"] != nil ? .held : .succeeded
    }

    var summary: JSONValue {
        var summary: JSONValue = [
            "ID": .string(id), "Action": .string(action.rawValue), "Author": .string(caller.author ?? "swarmd"),
            "State": .string(state.rawValue), "StartedAt": .string(startedAt.description),
        ]
        if let stack { summary["Stack"] = .string(stack) }
        return summary
    }

    var details: JSONValue {
        var details: JSONValue = summary
        details["Output"] = .string(String(decoding: output, as: UTF8.self))
        details["Warnings"] = []
        if let fingerprint { details["Fingerprint"] = .string(fingerprint) }
        for member in report?.members ?? [] { details[member.key] = member.value }
        return details
    }
}

/// The operations that run on one manager, and the last ones that have ended.
struct OperationTable: Sendable {
    static let keptChanges: Int = 100
    /// Plans can be large, and are read at once.
    static let keptPlans: Int = 16

    /// Those that have ended are in the order of their ends.
    private(set) var all: [StackOperation] = []
    /// A process has its own time limit.
    private var pool = SharedPool<String>(
        PoolLimits("the dashboard's operations on this manager", places: 9, share: 4, reserved: 1, hold: nil))

    subscript(id: String) -> StackOperation? { all.first { $0.id == id } }

    func lastChange(of stack: String) -> StackOperation? { all.last { $0.stack == stack && $0.action.changesSwarm } }

    mutating func add(_ new: StackOperation) throws(SwarmError) {
        if new.action.changesSwarm, let stack = new.stack, let other = lastChange(of: stack), other.state == .running {
            throw SwarmError(
                .conflict,
                "\(other.caller) is changing stack \(stack): wait for that operation, or stop it. Nothing was changed")
        }
        if let wait = pool.take(new.id, for: new.caller.poolOwner) {
            throw SwarmError(.unavailable, wait.refusal.message)
        }
        all.append(new)
    }

    mutating func change(_ id: String, _ body: (inout StackOperation) -> Void) {
        if let index = all.firstIndex(where: { $0.id == id && $0.state == .running }) { body(&all[index]) }
    }

    mutating func finish(_ id: String, _ report: JSONValue) {
        pool.release(id)
        guard let index = all.firstIndex(where: { $0.id == id }) else { return }
        var ended: StackOperation = all.remove(at: index)
        let isChange: Bool = ended.action.changesSwarm
        guard isChange || ended.action == .plan else { return }
        ended.report = report
        all.append(ended)
        let alike: [Int] = all.indices.filter { all[$0].state != .running && all[$0].action.changesSwarm == isChange }
        if alike.count > (isChange ? Self.keptChanges : Self.keptPlans) { all.remove(at: alike[0]) }
    }
}
