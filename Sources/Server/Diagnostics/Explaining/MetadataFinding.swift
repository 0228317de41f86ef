import Reports
import Store
import SwarmModel

/// Whether a service reaches a cloud's metadata service, and the command that changes that.
struct MetadataFinding {
    let service: Service
    let context: ExplainContext

    var finding: ExplainFinding? {
        guard context.store.hasFilteredEgress(service.spec) else { return nil }
        let stack = service.spec.labels?[StackLabel.namespace]
        guard let isClosed = service.imposedRules?.closesMetadata else {
            let message = "the service keeps its access to a cloud's metadata service from before the upgrade"
            var finding = context.finding(.info, .network, "metadata-kept", message)
            let subject = stack.map(Wording.quoted) ?? "--default"
            finding.remedies = ["An admin ends that with `swarmctl policy set --metadata deny \(subject)`."]
            return finding
        }
        guard isClosed else {
            return context.finding(.info, .network, "metadata-granted", "a policy grants it a cloud's metadata service")
        }
        let message = "connections to a cloud's metadata service are refused"
        var finding = context.finding(.info, .network, "metadata-closed", message)
        finding.remedies = ["If it needs the machine's role, \(PolicyRemedy.grantingMetadata(to: stack).advice)."]
        return finding
    }
}
