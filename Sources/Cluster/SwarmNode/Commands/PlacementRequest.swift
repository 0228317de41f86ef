import Scheduling
import Store
package import SwarmCore
package import SwarmModel

/// A request to rebalance a service, or to give a sticky or bound slot another node.
package struct PlacementRequest: ResourcePayload {
    package static let kind = "placement-request"

    /// Nil asks for rebalancing.
    package var slot: Int?
    /// The slot's new node; nil lets the scheduler choose.
    package var node: ObjectID?

    package init(slot: Int? = nil, node: ObjectID? = nil) { (self.slot, self.node) = (slot, node) }

    package func validate() throws(SwarmError) {}
}

/// Carries out a ``PlacementRequest``.
struct PlacementChange {
    let store: ObjectStore
    let principal: Principal

    func actions(for id: ObjectID, _ asked: PlacementRequest) throws(SwarmError) -> [StoreAction] {
        guard var service = store.services[id], principal.covers(stack: service.spec.labels?[StackLabel.namespace])
        else { throw SwarmError(.notFound, "service \(id) not found") }
        var volumes: [StoreAction] = []
        if let slot = asked.slot, let record = try freeingFolders(of: service, slot: slot, for: asked.node) {
            var draft = StoreDraft(store, maximumActions: .max)
            draft.put(record)
            // The leader plans a service again when it changes.
            return draft.actions + [.update(.service(service))]
        } else if let slot = asked.slot {
            try reassign(slot, of: &service, to: asked.node)
            volumes = reassignVolumes(of: service, slot: slot, to: asked.node)
        } else if let obstacle = RebalanceObstacle(of: service) {
            throw SwarmError(.conflict, "cannot rebalance service \(service.spec.name): \(obstacle.reason)")
        } else {
            service.editPlacement { ($0.isRebalanceRequested, $0.moveFailures) = (true, nil) }
        }
        return [.update(.service(service))] + volumes
    }

    /// The service's record without the slot's home, or with it on another node. It is nil if no folder binds the slot.
    private func freeingFolders(of service: Service, slot: Int, for id: ObjectID?) throws(SwarmError) -> FolderHomes? {
        guard let home = store.home(of: service, slot: slot) else { return nil }
        var record: FolderHomes = store.volumes.folders[service.spec.name] ?? FolderHomes(of: service.spec)
        record.homes.removeAll { $0.slot == home.slot }
        if let id {
            guard let node = store.nodes[id] else { throw SwarmError(.notFound, "node \(id) not found") }
            var moved = FolderHomes.Home(slot: home.slot, on: node)
            moved.mounts = home.mounts
            record.homes.append(moved)
        }
        let freed: [ObjectID] = store.tasks(ofService: service.id).filter { $0.nodeID != nil && $0.nodeID != id }
            .filter { home.slot == nil || $0.slot == slot }.sorted { $0.createdAt < $1.createdAt }.map(\.id)
        record.freedTasks = ((record.freedTasks ?? []) + freed).suffix(TrackedVolume.maximumListLength)
        return record
    }

    /// The slot goes on with what its next node has under these names.
    private func reassignVolumes(of service: Service, slot: Int, to node: ObjectID?) -> [StoreAction] {
        var draft = StoreDraft(store, maximumActions: .max)
        for name in store.trackedVolumes(of: service, slot: slot) {
            guard var volume = store.volumes[name], volume.node != node || volume.isMissing else { continue }
            let copy: VolumeCopy = volume.copy.successor(id: "\(service.id)-\(store.index)")
            volume.replaceCopy(with: copy, origin: .existing, on: store.nodes[node ?? ""], hasData: false)
            volume.movedCopies = []
            draft.put(volume)
        }
        return draft.actions
    }

    private func reassign(_ slot: Int, of service: inout Service, to node: ObjectID?) throws(SwarmError) {
        let name = service.spec.name
        func refusal(_ code: SwarmError.Code, _ reason: String) -> SwarmError {
            SwarmError(code, "cannot reassign slot \(name).\(slot): \(reason)")
        }
        guard service.spec.options.placementSticky else {
            throw refusal(
                .conflict, "no folder binds it, and the service has no \(ServiceOptionTable.prefix)placement.sticky")
        }
        let isPossible = node != nil && slot >= 1 && slot <= PlacementValidation.maximumStickySlots
        guard isPossible || service.placementState?.slotNodes?[String(slot)] != nil else {
            throw refusal(.notFound, "that slot has never had a node. See `swarmctl explain \(name)`")
        }
        if let node, !store.nodes.contains(node) { throw refusal(.notFound, "node \(node) not found") }
        let live = store.tasks(ofService: service.id).first { task in
            task.slot == slot && task.desiredState <= .complete && task.status.state >= .assigned
                && !task.status.state.isTerminal
        }
        if let live {
            let host = store.nodes[live.nodeID ?? ""]?.description.hostname ?? live.nodeID ?? ""
            throw refusal(.conflict, "it has a task on node \(host). Drain that node or scale the service to 0 first")
        }
        service.editPlacement { $0.slotNodes = ($0.slotNodes ?? [:]).merging([String(slot): node ?? ""]) { $1 } }
    }
}
