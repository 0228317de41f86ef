import Compose
import SwarmCore
import SwarmModel

/// The last step of a wait for services whose tasks run: whether clients can reach them.
struct VerdictWait: Sendable {
    /// For a verdict that would not fail the command.
    private static let limit: Duration = .seconds(60)

    /// The command ends the wait itself. Otherwise each service's `update.deadline` does.
    private let hasTimeout: Bool
    private var start: Instant?
    private var announced: Set<String> = []

    init(hasTimeout: Bool) { self.hasTimeout = hasTimeout }

    /// Whether a node has yet to say what its tasks listen on, or the deployment would fail now and has time left.
    ///
    /// Some databases listen on loopback for as long as they load their first data.
    mutating func isPending(_ services: [(verdict: ServiceVerdict, spec: ServiceSpec)], at now: Instant) -> Bool {
        let since: Instant = start ?? now
        start = since
        return services.contains { verdict, spec in
            if verdict.failsDeployment(of: spec) {
                return hasTimeout || spec.options.updateDeadline.map { now - since < $0 } != false
            }
            if [.starting, .unknown].contains(verdict.state) { return now - since < Self.limit }
            return verdict.reason == .restarting && verdict.missingPorts != nil && now - since < Listeners.gracePeriod
        }
    }

    /// Names the cause and the remedy once for each service, so that nobody has to sit out the wait for a mistake.
    mutating func notices(_ services: [(verdict: ServiceVerdict, spec: ServiceSpec)]) -> [String] {
        services.compactMap { verdict, spec in
            guard verdict.failsDeployment(of: spec), announced.insert(spec.name).inserted else { return nil }
            return verdict.sentence(about: "service \(spec.name)").map {
                "Warning: \($0) Still waiting, because it may be loading its first data."
            }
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
