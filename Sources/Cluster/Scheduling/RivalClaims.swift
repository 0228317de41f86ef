import Store
import SwarmCore
import SwarmModel

/// The nodes that one service has to leave, because a service that it must not share a node with waits for them.
///
/// Without this, the service that is created first can take every node, and the other never starts.
struct RivalClaims {
    let service: Service
    /// The service's tasks on each node.
    let counts: [Int]
    let ledger: NodeLedger
    let locations: ServiceLocations
    let now: Timestamp

    /// The sticky nodes of the rival's waiting tasks. For its other tasks, the suitable node with the fewest to move.
    func nodes(for name: String) -> [Int] {
        guard let rival = locations.store.services.named(name) else { return [] }
        var (waiting, isPlaced): ([Int], Bool) = ([], false)
        locations.store.forEachTask(ofService: rival.id) { task in
            if task.takesRoom {
                isPlaced = true
            } else if task.status.state == .pending, task.desiredState <= .running, let slot = task.slot {
                waiting.append(slot)
            }
        }
        guard !waiting.isEmpty else { return [] }
        let (suitable, bound) = (suitableNodes(for: rival), rival.slotNodes)
        let sticky = waiting.compactMap { bound[$0].flatMap { ledger.positions[$0] } }.filter(suitable.contains)
        // A rival that runs somewhere gets no more room. Two services could otherwise take nodes from each other.
        guard !isPlaced, waiting.contains(where: { bound[$0] == nil }) else { return sticky }
        return sticky + suitable.sorted { (counts[$0], $0) < (counts[$1], $1) }.prefix(1)
    }

    /// The nodes that would take a task of the rival, but for this service.
    private func suitableNodes(for rival: Service) -> Set<Int> {
        let own = service.spec.name.lowercased()
        let rules = locations.requirements(of: rival.spec.name).filter { rule in
            if case .avoid(let other, _) = rule { other != own } else { true }
        }
        let task: SwarmTask = SwarmTask.template(of: rival, in: locations.store).asAssigned
        let filters = FilterChain(Requirement.all(of: task) + rules, locations)
        let tally = ServiceTally(of: rival.id, in: locations.store, ledger, at: now)
        return Set(ledger.nodes.indices.filter { filters.refusal(at: $0, ledger, tally) == nil })
    }
}
