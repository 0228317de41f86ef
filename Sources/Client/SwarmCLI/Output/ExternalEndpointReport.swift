import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// What `service ps` shows for a service with outside addresses.
extension ExternalEndpointReport {
    /// Writes to standard error, so that standard output stays a list of tasks.
    static func show(for services: [Service], _ invocation: Invocation) async throws(SwarmError) {
        guard !invocation.isOn("quiet"), invocation.flag("format") == nil else { return }
        for service in services where service.spec.isExternal {
            let report: ExternalEndpointReport
            do throws(SwarmError) {
                report = try await invocation.client.get("/swarmd/services/\(service.id)/external")
            } catch  where error.code == .notFound {
                // The service was just removed, or the daemon is one for which the label has no meaning.
                continue
            }
            invocation.console.flush()
            for line in report.lines(for: service.spec) { invocation.console.complain(line) }
        }
    }

    func lines(for spec: ServiceSpec) -> [String] {
        var lines: [String] = ["Service \(spec.name) has no tasks. Its endpoints are outside the swarm:"]
        for address in spec.options.externalAddresses.map(\.description) {
            let nodesByState = Dictionary(grouping: verdicts.filter { $0.address == address }) { verdict in
                verdict.isReady ? "ready" : "not ready" + (verdict.reason.map { " (\($0))" } ?? "")
            }
            let states: [String] = nodesByState.sorted { $0.key < $1.key }.map { state, verdicts in
                "\(state) on \(verdicts.map(\.node).sorted(by: NaturalOrder.precedes).joined(separator: ", "))"
            }
            let unprobed: String =
                spec.options.hasReadinessProbe ? "not probed: no node has a container on its networks" : "no probe"
            lines.append("  \(address)  \(states.isEmpty ? unprobed : states.joined(separator: "; "))")
        }
        if !silentNodes.isEmpty { lines.append("  No response from \(silentNodes.joined(separator: ", "))") }
        return lines
    }
}
