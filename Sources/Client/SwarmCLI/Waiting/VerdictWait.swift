import SwarmCore
import SwarmModel

/// The last step of a wait for services whose tasks run: whether clients can reach them.
struct VerdictWait: Sendable {
    private static let limit: Duration = Listeners.gracePeriod * 2

    private var start: Instant?

    /// Whether a node has yet to say what its tasks listen on.
    mutating func isPending(_ verdicts: [ServiceVerdict], at now: Instant) -> Bool {
        let since: Instant = start ?? now
        start = since
        return now - since < Self.limit && verdicts.contains { $0.state == .starting || $0.state == .unknown }
    }
}

extension ServiceVerdict {
    /// `web is unreachable: …`, with the remedy. Nil if there is nothing to add to the state.
    func sentence(about name: String) -> String? {
        guard let message else { return nil }
        let joint: String = state == .healthy || state == .running ? ", although" : ":"
        return ("\(name) is \(state.rawValue)\(joint) \(message)." + (remedy.map { " " + $0 } ?? "")).printable
    }

    /// Whether the verdict says more than a wait sees in the tasks' states.
    var concernsClients: Bool { remedy != nil || state == .unknown }

    /// A server that has bound its ports out of reach is not a slow starter, so that fails a deployment.
    func failsDeployment(of spec: ServiceSpec) -> Bool {
        state == .unreachable && [.loopbackOnly, .wrongAddress].contains(reason) && spec.options.updateRequireListening
    }
}
