import Dispatching
import LoadBalancer
package import Overlay
import SwarmCore
import SwarmModel

/// A service, or one task of this node, as network policy sees it.
struct PolicyMember: Sendable, Equatable {
    /// The value of `allow.from`, with the stack that its short names refer to.
    struct Rules: Sendable, Hashable {
        var text: String
        var stack: String
    }

    var identity: PolicyIdentity
    var rules: Rules?
    /// By network. A service without tasks has an empty list on each of its networks.
    var addresses: [ObjectID: [IPv4Address]] = [:]

    /// Only overlays count, because addresses on other networks mean nothing beyond their node.
    init(_ service: ServiceEndpoints, overlays: Set<ObjectID>) {
        let first = service.endpoints.first
        // A removed service has lost its name. Its tasks keep their access until they have stopped.
        let name = service.name.isEmpty ? String(first?.taskName.prefix { $0 != "." } ?? "") : service.name
        identity =
            first?.taskID == service.id
            ? PolicyIdentity(containerNamed: name)
            : PolicyIdentity(service: name, service.optionLabels, stack: service.stack)
        rules = service.optionLabels?[AllowRule.label].map { Rules(text: $0, stack: service.stack ?? "") }
        for network in service.networks + service.virtualIPs.keys where overlays.contains(network) {
            addresses[network] = []
        }
        for endpoint in service.endpoints where !endpoint.isExternal {
            for (network, address) in endpoint.addresses where overlays.contains(network) {
                addresses[network, default: []].append(address)
            }
        }
    }

    /// `service` is the task's service, if this node knows it. Its stack is newer than the task's copy.
    init(_ task: SwarmTask, _ sandbox: DesiredSandbox, service: ServiceEndpoints?) {
        let stack = service.map(\.stack) ?? task.serviceLabels?[StackLabel.namespace]
        identity = PolicyIdentity(service: task.serviceName ?? "", task.serviceLabels, stack: stack)
        rules = task.enforcedLabels?[AllowRule.label].map { Rules(text: $0, stack: stack ?? "") }
        for interface in sandbox.interfaces { addresses[interface.networkID] = [interface.address] }
    }
}

extension PolicyIdentity {
    /// A one-off command counts as its service.
    package init(service name: String, _ labels: [String: String]?, stack: String?) {
        self.init(service: labels?[ServiceSpec.runOfLabel] ?? name, stack: stack)
    }
}

extension EgressLimit {
    init?(_ task: SwarmTask, isClosed: Bool = false) {
        let (own, labels): (String?, [String: String]?) = (
            isClosed ? EgressRule.nobody : task.egressList, task.serviceLabels
        )
        guard own != nil || task.imposedRules != nil else { return nil }
        self.init(
            of: PolicyIdentity(service: task.serviceName ?? "", labels, stack: labels?[StackLabel.namespace]), own: own,
            ceiling: task.imposedRules?.allowTo)
    }
}

extension AllowList {
    /// Resolves the value of `allow.from` for a service of `stack`. A text that cannot be read allows nobody.
    package init(id: UInt32, text: String, stack own: String) {
        func name(of stack: AllowRule.Stack) -> String {
            switch stack {
            case .own: own
            case .named(let name): name
            case .unstacked: ""
            }
        }
        let grants = ((try? AllowRule.list(text)) ?? []).flatMap { (rule: AllowRule) -> [Grant] in
            // Gateways apply the rules for callers in other swarms.
            guard rule.peer == nil else { return [] }
            let ports = rule.ports.map { Ports(TransportProtocol(rawValue: $0.transport) ?? .tcp, $0.range) }
            let sources: [PolicyIdentity] =
                switch rule.source {
                case .anybody: [.anybody]
                case .stack(let stack): [.stack(name(of: stack))]
                // Within a stack, both the short and the full name of a service match.
                case .service(let service, let stack):
                    [.service(service, stack: name(of: stack)), .init(service: service, stack: name(of: stack))]
                }
            return sources.map { Grant($0, ports: ports) }
        }
        self.init(id: id, grants: grants)
    }
}
