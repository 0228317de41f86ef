import Scheduling
import Store
import SwarmCore
import SwarmModel

/// When all nodes are back, no task waits for a node, unless a setting of the user leaves it none.
enum RecoveryCheck {
    static func unsettled(_ store: ObjectStore) -> String? {
        let live: [SwarmTask] = store.tasks.sorted.filter {
            $0.desiredState <= .complete && !$0.status.state.isTerminal
        }
        for task in live where task.status.state < .assigned {
            guard let service = store.services[task.serviceID ?? ""], !mayWait(task, of: service, among: live, store)
            else { continue }
            return "\(task.containerName) does not run, although all nodes are back: \(task.status.err ?? "")"
        }
        return nil
    }

    private static func mayWait(_ task: SwarmTask, of service: Service, among live: [SwarmTask], _ store: ObjectStore)
        -> Bool
    {
        let names: [String] = store.trackedVolumes(of: service, slot: task.slot ?? 0, in: task.spec)
        let volumes: [TrackedVolume] = names.compactMap { store.volumes[$0] }
        if task.volumeWait == .dataLost { return volumes.contains { !store.nodes.contains($0.node ?? "") } }
        if store.nodes.sorted.contains(where: { $0.spec.availability != "active" }) { return true }
        if task.options.placementSticky, !store.nodes.contains(service.slotNodes[task.slot ?? 0] ?? "") { return true }
        if task.spec.maxReplicasPerNode == 1,
            Set(live.filter { $0.serviceID == service.id }.compactMap(\.nodeID)).count == store.nodes.count
        {
            return true
        }
        let reserved: Int64 = live.reduce(0) { $0 + ($1.spec.reservedResources.memoryBytes ?? 0) }
        if reserved > World.nodeMemory || !task.options.placementWith.isEmpty { return true }
        let sharers: [ObjectID] = names.flatMap(store.volumes.users(of:)).map(\.service)
        let rivals: [ObjectID] = AffinityGraph(of: store).rivals(of: service.spec.name.lowercased())
            .compactMap { store.services.named($0)?.id }
        return live.contains { other in
            other.status.state >= .assigned && other.serviceID.map(rivals.contains) == true
                || (other.serviceID == service.id || sharers.contains(other.serviceID ?? ""))
                    && other.spec.placement?.constraints?.isEmpty == false
        }
    }
}
