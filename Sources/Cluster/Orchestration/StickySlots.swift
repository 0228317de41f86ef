import Scheduling
import Store
import SwarmModel

/// Records the node of each sticky slot in the service, where it outlives the slot's tasks and their history.
extension Workspace {
    /// Returns the service as it is afterwards, or nil if the draft is full.
    mutating func recordingSlotNodes(of service: Service) -> Service? {
        let stored = service.placementState?.slotNodes ?? [:]
        var nodes: [String: ObjectID] = [:]
        if service.spec.options.placementSticky {
            nodes = stored
            for case (.number(let number), let slot) in slots(of: service) where stored[String(number)] ?? "" == "" {
                if let node = node(of: slot, isReleased: stored[String(number)] != nil) { nodes[String(number)] = node }
            }
            // A slot goes with its data: after a move or a restore, and to a node that has rejoined under a new ID.
            for key in Array(nodes.keys) {
                let names: [String] = store.trackedVolumes(of: service, slot: Int(key) ?? 0)
                if let volume = names.compactMap({ store.volumes[$0] }).first { nodes[key] = volume.node ?? "" }
            }
        }
        guard nodes != stored else { return service }
        guard draft.accepts(.service, service.id) else { return nil }
        var service = service
        service.editPlacement { $0.slotNodes = nodes }
        draft.put(.service(service))
        return service
    }

    /// The history of a released slot names the node that the slot is to leave.
    private func node(of slot: Slot, isReleased: Bool) -> ObjectID? {
        let placed = slot.current.filter { $0.status.state >= .assigned && $0.nodeID != nil }
        if let live = placed.first(where: { !$0.isStopped }) { return live.nodeID }
        guard !isReleased else { return nil }
        let last = placed.last ?? slot.tasks.last { $0.runningSince != nil }
        return last?.nodeID.flatMap { store.nodes.contains($0) ? $0 : nil }
    }
}

extension Service {
    /// The numbers for new slots. Sticky slots that have volumes on a node come back before others are opened.
    func freeSlotNumbers(_ count: Int, taken: Set<SlotKey>) -> [Int] {
        let bound = slotNodes
        let returning = bound.keys.sorted().filter { !taken.contains(.number($0)) }.prefix(count)
        let others = (1...).lazy.filter { !taken.contains(.number($0)) && bound[$0] == nil }
        return Array(returning) + Array(others.prefix(count - returning.count))
    }
}
