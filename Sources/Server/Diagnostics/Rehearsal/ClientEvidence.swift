import Admission
import Store
import SwarmModel

/// Tells whether anybody connects to a service, as far as the store shows. A worker has no clients.
struct ClientEvidence {
    private let store: ObjectStore
    private let neighbours: NeighbourCalls

    init(_ store: ObjectStore, for principal: Principal) {
        self.store = store
        neighbours = NeighbourCalls(store, for: principal)
    }

    /// A service and its sidecars share their addresses.
    func hasClients(_ service: Service) -> Bool {
        let partner: Service = store.partner(of: service.spec) ?? service
        return ([partner] + store.sidecars(of: partner)).contains(where: isServer) || neighbours.isCalled(partner)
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
}
