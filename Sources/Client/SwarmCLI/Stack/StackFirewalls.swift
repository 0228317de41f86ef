import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Names the ports of a deployed stack that the nodes' firewalls close.
///
/// A write has such warnings of its own, but not for an unchanged service or a port that the swarm chooses.
enum StackFirewalls {
    /// A failure to look does not fail the deployment.
    static func report(on specs: StackSpecs, _ invocation: Invocation) async {
        guard specs.services.contains(where: { $0.spec.endpointSpec?.ports?.isEmpty == false }),
            let nodes = try? await invocation.client.nodes(), case let ports = ClosedPorts(nodes), !ports.isEmpty
        else { return }
        let filter = (key: "label", value: "\(StackLabel.namespace)=\(specs.namespace)")
        let services = (try? await invocation.client.services(filters: [filter])) ?? []
        let shown = Set(invocation.console.warnings)
        for line in services.sorted(by: { $0.spec.name < $1.spec.name }).flatMap(ports.warnings)
        where !shown.contains(line) {
            invocation.console.complain(line)
        }
    }
}
