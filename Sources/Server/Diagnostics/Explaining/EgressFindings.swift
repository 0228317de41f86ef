import Overlay
import Reports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The network rules that apply to a service without being obvious from its spec, and the connections that they refuse.
struct EgressFindings {
    let service: Service
    let context: ExplainContext

    var findings: [ExplainFinding] { [lists, leak, defaultAllowList].compactMap(\.self) }

    private var lists: ExplainFinding? {
        let (own, imposed): (String?, ImposedRules?) = (service.spec.labels?[EgressRule.label], service.imposedRules)
        var rules: [String] = own.map { ["Its allow.to is \(shortened($0))."] } ?? []
        if own == nil, imposed?.closesIngress == true, context.store.routesOnlyThroughIngress(service.spec) {
            rules.append("Its networks are all internal, so it has no egress.")
        }
        let isClosed: Bool = imposed?.egressQuarantine != nil
        if isClosed { rules.append("A quarantine has closed its egress.") }
        if !isClosed, let list = imposed?.allowTo { rules.append("Its stack's policy allows \(shortened(list)).") }
        guard !rules.isEmpty, !service.spec.isExternal else { return nil }
        if let network = unfiltered {
            return context.finding(
                .info, .network, "egress-open", "the policy's allow-to is not enforced on \(network)")
        }
        let source: String = PolicyIdentity(
            service: service.spec.name, service.spec.labels, stack: service.spec.labels?[StackLabel.namespace]
        ).description
        let refused: [Refusal] = context.refusals.filter { $0.isEgress == true && $0.source == source }
            .sorted { $0.lastSeen > $1.lastSeen }
        var finding: ExplainFinding = context.finding(.info, .network, "egress-list", "the service's egress is limited")
        if !refused.isEmpty {
            let message: String = "connections to \(Wording.count(refused.count, "outside destination")) were refused"
            finding = context.finding(.info, .network, "egress-refused", message)
            // The task chose those destinations, so no command names them. The leader's refusal of the update has the
            // `policy set` for exactly the rules that the user has picked.
            let command: String = context.update(service.spec.name, "--allow-to RULES")
            finding.remedies = [
                "If it needs them, run \(command) with all that it needs."
                    + (imposed?.allowTo == nil ? "" : " A refusal names what its stack's policy must add.")
            ]
        }
        if isClosed { finding.remedies = ["To reopen it, run `swarmctl quarantine --release \(service.spec.name)`."] }
        finding.details = context.lines(refused) {
            ([$0.destination] + $0.ports).joined(separator: " ")
                + ": \(Wording.count($0.packets, "packet")), counted \(context.ago($0.lastSeen))"
        }
        finding.details += rules
        finding.details += context.lines(context.nodesWithoutRefusals) { "Node \($0) did not report its refusals." }
        return finding
    }

    private var leak: ExplainFinding? {
        guard context.store.leaksThroughIngress(service) else { return nil }
        let message: String = "its networks are all internal, but its published port lets it connect to every address"
        var finding: ExplainFinding = context.finding(.info, .network, "egress-open", message)
        finding.remedies = ["Close that with \(context.update(service.spec.name, "--allow-to none"))."]
        return finding
    }

    private var defaultAllowList: ExplainFinding? {
        guard let list = service.imposedRules?.allowFrom, service.spec.labels?[AllowRule.label] == nil else {
            return nil
        }
        let message: String =
            service.spec.isExternal || unfiltered != nil
            ? "the policy's allow-from is not enforced on \(unfiltered ?? "outside endpoints")"
            : "by its stack's policy, the service accepts connections only from \(shortened(list))"
        return context.finding(.info, .network, "default-allow-list", message)
    }

    private var unfiltered: String? {
        context.store.unfilteredNetwork(among: service.spec.attachments.compactMap(\.target))
    }

    private func shortened(_ list: String) -> String {
        context.lines(list.split(separator: ",")) { $0.filter { !$0.isWhitespace } }.joined(separator: ", ")
    }
}
