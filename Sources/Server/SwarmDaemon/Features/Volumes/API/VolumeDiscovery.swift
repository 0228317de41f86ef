import ContainerdRuntime
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Finds the data of volumes that a service is about to write to and that have no record.
///
/// Such data is from before the swarm tracked volumes, or was put on a node by hand.
struct VolumeDiscovery: Sendable {
    static let timeout: Duration = .seconds(2)
    static let maximumSlots: Int = 100
    static let maximumNames: Int = 1000

    /// The volumes to look for, and the nodes to ask.
    let names: [String]
    let nodes: [ObjectID]
    private let spec: ServiceSpec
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
        guard let service = Self.service(after: request, in: store),
            principal.covers(stack: service.spec.labels?[StackLabel.namespace])
        else { return nil }
        let slots: ClosedRange<Int> = 1...max(1, min(Int(clamping: service.spec.replicas), Self.maximumSlots))
        let written: [String] = VolumeMount.all(of: service).filter { $0.isWritable && $0.hasOneSlot }
            .flatMap { mount in (mount.isPerSlot ? slots : 1...1).map(mount.name(inSlot:)) }
        let unknown: [String] = Set(written).sorted().filter { name in
            store.volumes[name] == nil && TrackedVolume.isValidName(name)
                && !store.volumes.users(of: name).contains {
                    $0.service != service.id && $0.mount.isWritable && !$0.mount.hasOneSlot
                }
        }
        guard !unknown.isEmpty else { return nil }
        names = Array(unknown.prefix(Self.maximumNames))
        nodes = store.nodes.sorted.filter { $0.status.state == "ready" }.map(\.id)
        (spec, self.principal, self.store) = (service.spec, principal, store)
    }

    /// Tracks each volume whose data is on exactly one node that the service may use. Other finds are noted, unless the
    /// name is in use already: a service that runs must not begin to wait.
    func commands(given answers: NodeInventories) -> [VolumeCommand] {
        let (volumes, ownStack) = (answers.volumes, spec.labels?[StackLabel.namespace])
        return names.compactMap { name in
            let filled = (volumes[name] ?? []).filter { !$0.item.isEmpty }
            let usable = filled.filter { store.nodes[$0.node]?.satisfies(spec.taskTemplate.placement) == true }
            guard let found = usable.first ?? filled.first else { return nil }
            let stack: String? = found.item.stack ?? ownStack.flatMap { name.hasPrefix($0 + "_") ? $0 : nil }
            // The leader may yet refuse the service, so its constraints must not choose among another stack's copies.
            guard filled.count == 1 || principal.covers(stack: stack) else { return nil }
            if usable.count == 1 { return .track(volume: name, node: found.node, stack: stack) }
            guard store.volumes.users(of: name).isEmpty, principal.covers(stack: stack) else { return nil }
            return .noteCandidates(volume: name, nodes: filled.map(\.node), stack: stack)
        }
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
