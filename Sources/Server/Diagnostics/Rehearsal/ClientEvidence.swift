import Admission
import Store
import SwarmCore
import SwarmModel

/// Tells whether anybody connects to a service, as far as the store shows. A worker has no clients.
struct ClientEvidence {
    /// A larger config is rather content than settings.
    private static let maximumConfigBytes: Int = 256 << 10

    private let store: ObjectStore
    private let principal: Principal
    /// For each network: the hosts that its services name, each with those services.
    private let callers: Memo<ObjectID, [String: Set<ObjectID>]> = Memo()
    private let hostsInConfigs: Memo<ObjectID, Set<String>> = Memo()

    init(_ store: ObjectStore, for principal: Principal) {
        self.store = store
        self.principal = principal
    }

    /// A service and its sidecars share their addresses.
    func hasClients(_ service: Service) -> Bool {
        let partner: Service = store.partner(of: service.spec) ?? service
        return ([partner] + store.sidecars(of: partner)).contains(where: isServer) || isNamedByNeighbour(partner)
    }

    private func isServer(_ service: Service) -> Bool {
        let spec: ServiceSpec = service.spec
        let options: ServiceOptions = spec.options
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        if spec.endpointSpec?.ports?.isEmpty == false { return true }
        if let labels = RouteLabels(spec.labels), labels.isEnabled == true || !labels.settings.isEmpty { return true }
        if !options.export.isEmpty || !options.failover.isEmpty || !options.peerShare.isEmpty { return true }
        if options.allowFrom?.isEmpty == false || options.hasPrimaryProbe { return true }
        if Database(serverOf: container) != nil || Database.isClusterMember(container) { return true }
        // On the node's own network or a macvlan, clients need no published port.
        let isExposed: Bool = spec.attachments.compactMap(\.target).contains {
            $0 == "host" || store.networks[$0]?.spec.driverName == "macvlan"
        }
        return isExposed
            || store.containsTask(ofService: service.id) { task in
                task.status.mounts?.contains { $0.server != nil } == true
            }
    }

    private func isNamedByNeighbour(_ service: Service) -> Bool {
        service.spec.attachments.contains { attachment in
            guard let network = attachment.target else { return false }
            let named: [String: Set<ObjectID>] = callers.value(for: network) { hosts(namedOn: network) }
            let names: [String] = ([service.spec.name] + (attachment.aliases ?? [])).map { $0.lowercased() }
            return names.contains { name in named[name]?.contains { $0 != service.id } == true }
        }
    }

    /// A caller learns nothing from the settings of services that it cannot see.
    private func hosts(namedOn network: ObjectID) -> [String: Set<ObjectID>] {
        var found: [String: Set<ObjectID>] = [:]
        for service in store.services(onNetwork: network)
        where principal.covers(stack: service.spec.labels?[StackLabel.namespace]) {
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
