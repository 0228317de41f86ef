import Store
import SwarmModel

/// Chooses the slots that a scale-down removes.
struct ScaleDown {
    let service: Service
    let nodes: Table<Node>
    /// The node with the recorded data of the one slot that is left. That slot's task should be the one there.
    var dataNode: ObjectID?

    func victims(among filled: [Slot]) -> [Slot] {
        let wanted: Int = Int(clamping: service.spec.replicas)
        let (held, free): ([Slot], [Slot]) = (filled.filter(\.isHeld), filled.filter { !$0.isHeld })
        // Sticky slots go from the highest number down, also while a lower one waits for its node.
        var ordered: [Slot] = service.spec.options.placementSticky ? free.sorted { $0.key < $1.key } : ranked(free)
        if let dataNode, !service.spec.options.placementSticky,
            let index = ordered.firstIndex(where: { $0.live.contains { $0.nodeID == dataNode } })
        {
            ordered.insert(ordered.remove(at: index), at: 0)
        }
        if !service.spec.options.placementSticky,
            let index = ordered.firstIndex(where: { $0.live.contains { $0.assignedRole == .primary } })
        {
            ordered.insert(ordered.remove(at: index), at: 0)
        }
        // Quarantined slots serve nobody, so one other slot stays beside them.
        let kept: Int = max(min(wanted, 1), wanted - held.count)
        return Array(ordered.dropFirst(kept))
    }

    private func serves(_ slot: Slot) -> Bool { slot.tasks.contains { $0.isServing(on: nodes[$0.nodeID ?? ""]) } }

    /// Lower is better: serving, serving on a silent node, running, not running.
    private func condition(of slot: Slot) -> Int {
        if slot.tasks.contains(where: { $0.isServing && nodes[$0.nodeID ?? ""]?.status.state == "ready" }) { return 0 }
        return serves(slot) ? 1 : slot.isRunning ? 2 : 3
    }

    /// Those to keep come first. Slots in the same condition follow Docker's order: each is numbered as the n-th copy
    /// on its node, low slot numbers first, and slots without a node come last.
    private func ranked(_ slots: [Slot]) -> [Slot] {
        var entries: [(condition: Int, copy: Int, slot: Slot)] = slots.map { (condition(of: $0), .max, $0) }
        entries.sort { ($0.condition, $0.slot.key) < ($1.condition, $1.slot.key) }
        var copies: [ObjectID: Int] = [:]
        for index in entries.indices {
            let own: Set<ObjectID> = Set(entries[index].slot.current.map { $0.nodeID ?? "" })
            guard let node = own.first, own.count == 1, !node.isEmpty else { continue }
            copies[node, default: 0] += 1
            entries[index].copy = copies[node, default: 0]
        }
        return entries.sorted { ($0.condition, $0.copy, $0.slot.key) < ($1.condition, $1.copy, $1.slot.key) }.map(
            \.slot)
    }
}
