import Reports
import Store
import SwarmCore
import SwarmModel

/// The paths between nodes that tasks need, and on which the probes were lost.
struct PathFindings {
    let context: ExplainContext

    /// One finding for VXLAN's port, and one for WireGuard's.
    func findings(of tasks: @autoclosure () -> [SwarmTask]) -> [ExplainFinding] {
        guard !context.blockedPaths.isEmpty else { return [] }
        let needs = PathNeeds(of: tasks(), in: context.store)
        let needed: [BlockedPath] = context.blockedPaths.filter { !needs.networks(needing: $0).isEmpty }
            .sorted { Wording.precedes(ends(of: $0), ends(of: $1)) }
        return [false, true].compactMap { isEncrypted in
            let blocked: [BlockedPath] = needed.filter { ($0.tunnel.wireGuardPort != nil) == isEncrypted }
            return blocked.isEmpty ? nil : finding(blocked, needs, isEncrypted: isEncrypted)
        }
    }

    private func finding(_ blocked: [BlockedPath], _ needs: PathNeeds, isEncrypted: Bool) -> ExplainFinding {
        let paths: Set<NodePath> = Set(blocked.map(\.path))
        let places: [String] = blocked.compactMap { item in
            let (source, target) = (context.nodeName(item.path.source), context.nodeName(item.path.target))
            guard paths.contains(item.path.reversed) else { return ends(of: item) }
            let isFirst: Bool =
                source == target ? item.path.source < item.path.target : Wording.precedes(source, target)
            return isFirst ? "between \(source) and \(target)" : nil
        }
        let ports: String = Set(blocked.map(\.tunnel.ports)).sorted().joined(separator: " and ")
        let message: String =
            "\(isEncrypted ? "encrypted " : "")overlay traffic (\(ports)) is blocked \(Wording.list(places))"
        var finding: ExplainFinding = context.finding(.problem, .network, "path-blocked", message)
        finding.details = context.lines(blocked) {
            "No probe \(ends(of: $0)) (\($0.tunnel.address)) arrived. Networks: "
                + Wording.list(needs.networks(needing: $0).sorted()) + "."
        }
        finding.remedies = [
            "Allow \(ports) between the nodes, in the provider's firewall or security group and in their own. "
                + "`swarmctl doctor --cluster` checks the nodes themselves."
        ]
        return finding
    }

    private func ends(of blocked: BlockedPath) -> String {
        "from \(context.nodeName(blocked.path.source)) to \(context.nodeName(blocked.path.target))"
    }
}
