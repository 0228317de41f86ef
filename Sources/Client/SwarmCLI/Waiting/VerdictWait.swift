import Compose
import SwarmCore
import SwarmModel

/// The last step of a wait for services whose tasks run: whether clients can reach them.
struct VerdictWait: Sendable {
    /// Long enough for an image that first listens on loopback to set up its data, as some databases do.
    private static let limit: Duration = .seconds(60)

    private var start: Instant?

    /// Whether a node has yet to say what its tasks listen on, or the deployment would fail now.
    mutating func isPending(_ services: [(verdict: ServiceVerdict, spec: ServiceSpec)], at now: Instant) -> Bool {
        let since: Instant = start ?? now
        start = since
        return now - since < Self.limit
            && services.contains { verdict, spec in
                [.starting, .unknown].contains(verdict.state) || verdict.failsDeployment(of: spec)
                    || verdict.reason == .restarting && verdict.missingPorts != nil
                        && now - since < Listeners.gracePeriod
            }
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
    var concernsClients: Bool {
        remedy != nil || missingPorts != nil || state == .unknown
            || [.noPrimary, .severalPrimaries, .primaryWarns].contains(reason)
    }
}
