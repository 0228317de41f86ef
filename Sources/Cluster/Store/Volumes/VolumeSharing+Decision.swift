package import SwarmModel

extension VolumeSharing {
    /// What a service that is about to be stored gets. `old` is its stored version.
    ///
    /// A service that is spread already stays so until it has had one replica again.
    package static func decided(for service: Service, replacing old: Service?, in store: ObjectStore) -> VolumeSharing?
    {
        let spec: ServiceSpec = service.spec
        let mounts: [VolumeMount] = commonMounts(of: service)
        guard !mounts.isEmpty, !spec.isGlobal, !spec.isSidecar, !spec.isOneOff else { return nil }
        let own: [String] = mounts.filter(\.holdsMemberData).map { $0.name(inSlot: 1) }
        let isMounted: Bool = own.contains { store.volumes[$0]?.isExternal == true }
        let container: ContainerSpec? = spec.taskTemplate.containerSpec
        let isServer: Bool = Database(serverOf: container) != nil
        let isMember: Bool = Database.isClusterMember(container)
        // The members keep their copies at any number of replicas, and after `stack rm`.
        if old?.volumeSharing == .never || isServer || isMember, own.contains(where: store.hasMemberCopies) {
            return .never
        }
        guard spec.settingForSeveralTasks != nil else { return nil }
        if let old, isSpread(old) { return nil }
        guard old?.volumeSharing != nil || store.hasUpgradedNodes else { return nil }
        let isSpread: Bool = spec.settingForSpreading != nil || avoidsAnotherUser(spec, of: mounts, in: store)
        // A database that has had one server does not become a cluster by scaling.
        let isNew: Bool = old?.volumeSharing != .together && own.allSatisfy { store.volumes[$0]?.hasData != true }
        if isMember || isServer && (isSpread || isNew), !own.isEmpty, !isMounted, !spec.isJob { return .never }
        return isSpread || isMember ? nil : .together
    }

    /// Whether a service that an earlier release has stored has all its data on one node, and can stay together.
    package static func canKeepTogether(_ service: Service, in store: ObjectStore) -> Bool {
        guard isSpread(service), decided(for: service, replacing: nil, in: store) == .together else { return false }
        var nodes: Set<ObjectID> = Set((service.placementState?.volumeNodes ?? [:]).values)
        store.forEachTask(ofService: service.id) { nodes.formUnion([$0.nodeID, $0.volumeNode].compactMap(\.self)) }
        return nodes.count == 1
    }

    /// Whether `placement.avoid` keeps the service from one of the first other users of its volumes.
    private static func avoidsAnotherUser(_ spec: ServiceSpec, of mounts: [VolumeMount], in store: ObjectStore) -> Bool
    {
        let users: [ServiceSpec] = mounts.lazy.flatMap { store.volumes.users(of: $0.name(inSlot: 1)) }
            .prefix(AffinityGraph.maximumGroupSize).compactMap { store.services[$0.service]?.spec }
            .filter { $0.name != spec.name }
        var graph = AffinityGraph()
        for member in users + [spec] { graph.add(member) { store.services.named($0)?.spec } }
        let rivals: [String] = graph.rivals(of: spec.name.lowercased())
        return users.contains { rivals.contains($0.name.lowercased()) }
    }

    private static func isSpread(_ service: Service) -> Bool {
        service.volumeSharing == nil && service.spec.settingForSeveralTasks != nil && !commonMounts(of: service).isEmpty
    }

    private static func commonMounts(of service: Service) -> [VolumeMount] {
        VolumeMount.all(of: Service(id: service.id, spec: service.spec)).filter { !$0.isPerSlot }
    }
}
