package import Store
import SwarmCore
package import SwarmModel

/// Makes `failover` respect its callers' egress lists, and warns of the callers that it therefore leaves out.
package struct FailoverCheck {
    private static let maximumNamed: Int = 5

    private let store: ObjectStore
    private let principal: Principal

    package init(store: ObjectStore, principal: Principal) { (self.store, self.principal) = (store, principal) }

    /// Returns warnings. The policy's lists must have been imposed.
    package func apply(to service: inout Service) -> [String] {
        let (spec, old): (ServiceSpec, ServiceSpec?) = (service.spec, store.services[service.id]?.spec)
        let isNewFailover: Bool = !spec.options.failover.isEmpty && spec.options.failover != old?.options.failover
        let isNewCaller: Bool =
            !Self.lists(of: service).isEmpty
            && (spec.labels?[EgressRule.label] != old?.labels?[EgressRule.label]
                || old.map { !Self.networks(of: spec).isSubset(of: Self.networks(of: $0)) } ?? true)
        if isNewFailover { service.editImposedRules { $0.checksCallers = true } }
        if isNewCaller { service.editImposedRules { $0.limitsFailover = true } }
        guard !spec.isOneOff else { return [] }
        let (callers, targets): ([Service], [Service]) = (callers(of: service), targets(of: service))
        let cut: [String?] = [
            isNewFailover ? loss(callers: callers.filter { Self.isCut($0, from: service) }, targets: [service]) : nil,
            isNewCaller ? loss(callers: [service], targets: targets.filter { Self.isCut(service, from: $0) }) : nil,
        ]
        return cut.compactMap(\.self)
    }

    /// The services whose failover does not check every caller. The newest feature level leaves none.
    package var unchecked: [Service] {
        store.services.sorted.filter { !$0.spec.options.failover.isEmpty && $0.imposedRules?.checksCallers != true }
    }

    /// Names those of the ``unchecked`` services that take the caller past its lists.
    package func names(of unchecked: [Service], taking caller: Service) -> String? {
        let targets: [Service] = unchecked.filter {
            $0.id != caller.id && Self.escapes(caller, through: $0)
                && !Self.networks(of: caller.spec).isDisjoint(with: Self.networks(of: $0.spec))
        }
        return targets.isEmpty ? nil : names(targets)
    }

    /// The services with `failover` on the networks of one that has an egress list.
    func targets(of caller: Service) -> [Service] {
        Self.lists(of: caller).isEmpty ? [] : neighbours(of: caller) { !$0.spec.options.failover.isEmpty }
    }

    private func callers(of target: Service) -> [Service] {
        guard !target.spec.options.failover.isEmpty else { return [] }
        return neighbours(of: target) { !$0.spec.isOneOff && !Self.lists(of: $0).isEmpty }
    }

    private func neighbours(of service: Service, where isWanted: (Service) -> Bool) -> [Service] {
        let networks: Set<ObjectID> = Self.networks(of: service.spec)
        var found: [Service] = []
        store.services.forEach { other in
            guard other.id != service.id, other.spec.attachments.contains(where: { networks.contains($0.target ?? "") })
            else { return }
            if isWanted(other) { found.append(other) }
        }
        return found
    }

    private static func networks(of spec: ServiceSpec) -> Set<ObjectID> { Set(spec.attachments.compactMap(\.target)) }

    private static func lists(of service: Service) -> [String] {
        [service.spec.labels?[EgressRule.label], service.imposedRules?.allowTo].compactMap(\.self)
    }

    private static func isUnchecked(_ caller: Service, _ target: Service) -> Bool {
        caller.imposedRules?.limitsFailover != true && target.imposedRules?.checksCallers != true
    }

    private static func escapes(_ caller: Service, through target: Service) -> Bool {
        isUnchecked(caller, target) && lacksPeers(caller) { _ in "peers:1-65535" }
    }

    /// A list that has `peers` for some ports has been thought about, and gets no warning.
    private static func isCut(_ caller: Service, from target: Service) -> Bool {
        !isUnchecked(caller, target) && lacksPeers(caller) { "peers" + ($0.ports.map { ":\($0)" } ?? "") }
    }

    private static func lacksPeers(_ caller: Service, wanted: (EgressRule) -> String) -> Bool {
        lists(of: caller).contains { text in
            !((try? EgressRule.list(text)) ?? []).contains { (try? EgressRule(wanted($0)))?.isWithin([$0]) == true }
        }
    }

    private func loss(callers: [Service], targets: [Service]) -> String? {
        guard !callers.isEmpty, !targets.isEmpty else { return nil }
        return "the failover of \(names(targets)) does not cover \(names(callers)): for that, the caller's allow.to "
            + "and the allow-to of its stack's policy need peers:PORT"
    }

    private func names(_ services: [Service]) -> String {
        let shown: [String] = services.filter { principal.covers(stack: $0.spec.labels?[StackLabel.namespace]) }
            .map(\.spec.name).sorted().prefix(Self.maximumNamed).map(\.self)
        let rest: Int = services.count - shown.count
        guard rest > 0 else { return shown.joined(separator: ", ") }
        let others: String = rest == 1 ? "another service" : "\(rest) other services"
        return shown.isEmpty ? others : shown.joined(separator: ", ") + " and " + others
    }
}
