import Scheduling
import Store
import SwarmCore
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

extension ObjectStore {
    /// A member that was the primary last is looked for in so many slots.
    private static let searchedSlots: ClosedRange<Int> = 1...64

    /// The numbers for new slots. Those with the newest data come back before others are opened.
    func freeSlotNumbers(of service: Service, _ count: Int, taken: Set<SlotKey>) -> [Int] {
        let known: [Int] =
            [lastPrimary(of: service)].compactMap(\.self) + (service.placementState?.lastSlots ?? [])
            + service.slotNodes.keys.sorted()
        var seen: Set<Int> = []
        let returning: [Int] = Array(
            known.filter { seen.insert($0).inserted && !taken.contains(.number($0)) }.prefix(count))
        let others = (1...).lazy.filter { [seen] in !taken.contains(.number($0)) && !seen.contains($0) }
        return returning + Array(others.prefix(count - returning.count))
    }

    /// The service with its ``PlacementState/lastSlots`` after a scale-down, which may take several plans.
    func notingLastSlots(_ leaving: [SlotKey], in stored: Service) -> Service {
        let hasVolumes: Bool =
            volumes.slots.has(stored.id) || volumes.mounts(of: stored.id).contains(where: \.isPerSlot)
        var numbers: Set<Int> = []
        for case .number(let number) in leaving where number <= VolumeNodes.maximumStored { numbers.insert(number) }
        var service: Service = stored
        service.editPlacement { state in
            let noted: [Int]? = state.lastSlots.flatMap { numbers.isSubset(of: $0) ? $0 : nil }
            state.lastSlots = stored.spec.replicas == 0 && hasVolumes ? noted ?? numbers.sorted() : nil
        }
        return service
    }

    /// The records outlive the slots, and the service too.
    private func lastPrimary(of service: Service) -> Int? {
        guard service.spec.options.hasPrimaryProbe else { return nil }
        let mounts: [VolumeMount] = volumes.mounts(of: service.id).filter { $0.isPerSlot && $0.isWritable }
        let terms: [(Timestamp, Int)] = Self.searchedSlots.flatMap { slot in
            mounts.compactMap { volumes[$0.name(inSlot: slot)]?.primarySince }.map { ($0, slot) }
        }
        return terms.max(by: <)?.1
    }
}
