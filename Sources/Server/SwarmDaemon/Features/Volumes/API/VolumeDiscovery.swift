import ContainerdRuntime
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Finds the data of volumes that a service is about to use and that have no record.
///
/// Such data is from before the swarm tracked volumes, or was put on a node by hand.
struct VolumeDiscovery: Sendable {
    private typealias Find = NodeInventories.OnNode<VolumeInventory.Volume>

    static let timeout: Duration = .seconds(2)
    static let maximumSlots: Int = 100
    static let maximumNames: Int = 1000

    /// The volumes to look for, and the nodes to ask.
    let names: [String]
    let nodes: [Node]
    let external: ExternalVolumeCheck
    /// The service's mounts of each name.
    private let mounts: [String: [VolumeMount]]
    private let service: Service
    private let principal: Principal
    private let store: ObjectStore

    /// A quick test that needs no store.
    static func mayApply(to request: ControlRequest) -> Bool {
        switch request {
        case .updateService(_, _, _, let options) where options.rollback: true
        case .createService(let spec, _), .updateService(_, _, let spec, _):
            spec.taskTemplate.containerSpec?.mounts?.contains(where: \.isLocalVolume) == true
        default: false
        }
    }

    /// Nil if there is nothing to look for.
    init?(_ request: ControlRequest, as principal: Principal, in store: ObjectStore) {
        guard var service = Self.service(after: request, in: store), !service.spec.isOneOff,
            principal.covers(stack: service.spec.labels?[StackLabel.namespace])
        else { return nil }
        service.volumeSharing = VolumeSharing.decided(for: service, replacing: store.services[service.id], in: store)
        let slots: ClosedRange<Int> = 1...max(1, min(Int(clamping: service.spec.replicas), Self.maximumSlots))
        let all: [(String, [VolumeMount])] = VolumeMount.all(of: service).flatMap { mount in
            (mount.isPerSlot ? slots : 1...1).map { (mount.name(inSlot: $0), [mount]) }
        }
        let mounts: [String: [VolumeMount]] = Dictionary(all, uniquingKeysWith: +)
        let external = ExternalVolumeCheck(of: service, as: principal, in: store)
        let unknown: [String] = Set(mounts.keys).subtracting(external.names).sorted().filter {
            TrackedVolume.isValidName($0) && store.mayBeMounted($0)
        }
        guard !unknown.isEmpty || !external.names.isEmpty else { return nil }
        names = external.names + unknown.prefix(Self.maximumNames)
        nodes = store.nodes.sorted.filter { $0.status.state == "ready" }
        self.external = external
        self.mounts = mounts
        self.service = service
        self.principal = principal
        self.store = store
    }

    /// The commands of one list concern different volumes, and the second list builds on the first.
    func commands(given answers: NodeInventories) -> (mounted: [VolumeCommand], plain: [VolumeCommand]) {
        let search = MountSearch(store: store, answers: answers)
        let volumes: [String: [Find]] = answers.volumes
        var result: (mounted: [VolumeCommand], plain: [VolumeCommand]) = ([], [])
        for name in names {
            let record: TrackedVolume? = store.volumes[name]
            let mounted: MountedVolume? = search.volume(name, for: service, stack: ownStack(of: name))
            if let mounted, mounted.nodes != record?.mountingNodes { result.mounted.append(.noteMounted(mounted)) }
            guard mounted?.nodes.isEmpty ?? (record == nil) else { continue }
            if let command = command(for: name, filled: (volumes[name] ?? []).filter { !$0.item.isEmpty }) {
                result.plain.append(command)
            }
        }
        return result
    }

    /// Tracks a volume whose data is on one node, or on only one that the service may use. Other finds are noted,
    /// unless the name is in use already: a service that runs must not begin to wait.
    private func command(for name: String, filled: [Find]) -> VolumeCommand? {
        let own: [VolumeMount] = (mounts[name] ?? []).filter(\.hasOneSlot)
        let users: [VolumeIndex.User] = store.volumes.users(of: name)
        // Each node may have its own copy of files that are only read.
        guard own.contains(where: \.isWritable) || !own.isEmpty && filled.count == 1,
            !users.contains(where: { $0.service != service.id && $0.mount.isWritable && !$0.mount.hasOneSlot })
        else { return nil }
        let usable = filled.filter { store.nodes[$0.node]?.satisfies(service.spec.taskTemplate.placement) == true }
        guard let found = usable.first ?? filled.first else { return nil }
        let stack: String? = found.item.stack ?? ownStack(of: name)
        // The leader may yet refuse the service, so its constraints must not choose among another stack's copies.
        guard filled.count == 1 || principal.covers(stack: stack) else { return nil }
        if usable.count == 1 { return .track(volume: name, node: found.node, stack: stack) }
        guard users.isEmpty, principal.covers(stack: stack) else { return nil }
        // The only copy then moves to a node that suits the service.
        if filled.count == 1 { return .track(volume: name, node: found.node, stack: stack) }
        return .noteCandidates(volume: name, nodes: filled.map(\.node), stack: stack)
    }

    private func ownStack(of name: String) -> String? {
        service.spec.labels?[StackLabel.namespace].flatMap { name.hasPrefix($0 + "_") ? $0 : nil }
    }

    private static func service(after request: ControlRequest, in store: ObjectStore) -> Service? {
        switch request {
        case .createService(let spec, _): Service(id: "", spec: spec)
        case .updateService(let id, _, let spec, let options):
            (options.rollback ? store.services[id]?.previousSpec : spec).map { Service(id: id, spec: $0) }
        default: nil
        }
    }
}
