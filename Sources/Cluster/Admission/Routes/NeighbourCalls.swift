package import Store
import SwarmCore
package import SwarmModel

/// Tells whether another service on one of a service's networks names it as a host.
package struct NeighbourCalls {
    /// A larger config is rather content than settings.
    private static let maximumConfigBytes: Int = 256 << 10

    private let store: ObjectStore
    private let principal: Principal?
    /// For each network: the hosts that its services name, each with those services.
    private let callers: Memo<ObjectID, [String: Set<ObjectID>]> = Memo()
    private let hostsInConfigs: Memo<ObjectID, Set<String>> = Memo()

    /// A principal learns nothing from the settings of services that it cannot see.
    package init(_ store: ObjectStore, for principal: Principal? = nil) {
        self.store = store
        self.principal = principal
    }

    package func isCalled(_ service: Service) -> Bool {
        service.spec.attachments.contains { attachment in
            guard let network = attachment.target else { return false }
            let named: [String: Set<ObjectID>] = callers.value(for: network) { hosts(namedOn: network) }
            let names: [String] = ([service.spec.name] + (attachment.aliases ?? [])).map { $0.lowercased() }
            return names.contains { name in named[name]?.contains { $0 != service.id } == true }
        }
    }

    private func hosts(namedOn network: ObjectID) -> [String: Set<ObjectID>] {
        var found: [String: Set<ObjectID>] = [:]
        for service in store.services(onNetwork: network)
        where principal?.covers(stack: service.spec.labels?[StackLabel.namespace]) != false {
            guard let container = service.spec.taskTemplate.containerSpec else { continue }
            let texts: [String] = (container.env ?? []) + [container.commandLine.joined(separator: " ")]
            var hosts: Set<String> = Set(texts.flatMap { NamedHosts.all(in: Array($0.utf8)) })
            for config in container.configs ?? [] { hosts.formUnion(self.hosts(inConfig: config.configID)) }
            for host in hosts { found[host, default: []].insert(service.id) }
        }
        return found
    }

    private func hosts(inConfig id: ObjectID) -> Set<String> {
        hostsInConfigs.value(for: id) {
            guard let data = store.configs[id]?.spec.data, data.utf8.count <= Self.maximumConfigBytes else { return [] }
            return NamedHosts.all(in: Base64.decode(lenient: data) ?? [])
        }
    }
}
