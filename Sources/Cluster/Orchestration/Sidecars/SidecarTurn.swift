import Store
import SwarmModel

/// Keeps the updates of a service and of its sidecars from taking its last serving task out of traffic between them.
struct SidecarTurn {
    let store: ObjectStore

    /// For a sidecar or a partner that would stop now. The deadline of the update limits the wait.
    func holdsBack(_ task: SwarmTask) -> Bool {
        guard task.partnerID != nil || task.sidecars != nil, let partner = store.tasks[task.partnerID ?? task.id],
            partner.isServing, store.nodes[partner.nodeID ?? ""]?.status.state == "ready",
            let config = store.services[task.serviceID ?? ""]?.rolloutConfig
        else { return false }
        let others: [SwarmTask] = store.tasks(ofService: partner.serviceID ?? "").filter {
            $0.id != partner.id && $0.takesSidecars && !$0.isStandby && $0.quarantine == nil
                && store.nodes[$0.nodeID ?? ""]?.status.state == "ready"
        }
        guard hasSidecars(partner), !others.contains(where: { $0.isRoutedEverywhere && hasSidecars($0) }) else {
            return false
        }
        // These only seem to serve, until their nodes report. After that, the partner's own rules apply.
        guard task.partnerID != nil else { return others.contains(where: \.isServing) }
        return config.parallelism > 0 && config.parallelism <= others.count
            && others.contains { $0.isServing || config.action != "continue" || isStarting($0) }
    }

    private func isStarting(_ partner: SwarmTask) -> Bool {
        ([partner] + store.sidecars(ofTask: partner.id)).contains {
            $0.isLive && !$0.isStandby && $0.status.state < .running && $0.startAfter == nil
                && $0.missedDeadline != true
        }
    }

    private func hasSidecars(_ partner: SwarmTask) -> Bool {
        let serving: [SwarmTask] = store.sidecars(ofTask: partner.id).filter(\.isServing)
        return (partner.sidecars ?? []).allSatisfy { need in serving.contains { $0.serviceID == need.serviceID } }
    }
}
