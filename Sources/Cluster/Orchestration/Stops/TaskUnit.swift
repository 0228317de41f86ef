package import Store
package import SwarmModel

/// A task with the sidecars that it needs. The stop of any of them takes it out of traffic.
struct TaskUnit {
    /// The one that is to stop.
    let stopping: SwarmTask
    /// The same, or its partner.
    let main: SwarmTask
    /// Of ``main``.
    let service: Service

    /// Nil if the stop cannot cost any traffic.
    init?(stopping task: SwarmTask, in store: ObjectStore) {
        var main: SwarmTask = task
        if let id = task.partnerID {
            guard !store.mutations.contains(.judgesSidecarAlone), task.isServing, let partner = store.tasks[id],
                partner.isLive, partner.needsSidecar(task.serviceID)
            else { return nil }
            main = partner
        }
        guard store.nodes[main.nodeID ?? ""]?.cannotStop(main) == false,
            let service = store.services[main.serviceID ?? ""]
        else { return nil }
        self.stopping = task
        self.main = main
        self.service = service
    }

    var isSidecarStop: Bool { stopping.id != main.id }

    func sharesSlot(with task: SwarmTask) -> Bool {
        task.slot == main.slot && (main.slot != nil || task.nodeID == main.nodeID)
    }
}

extension ObjectStore {
    /// A task that has lost a sidecar only seems to serve, until its node reports.
    package func servesWithSidecars(_ task: SwarmTask) -> Bool {
        task.isServing(on: nodes[task.nodeID ?? ""]) && hasSidecars(task)
    }

    /// The same, on a node that the leader hears.
    func surelyServes(_ task: SwarmTask) -> Bool {
        task.isServing && nodes[task.nodeID ?? ""]?.status.state == "ready" && hasSidecars(task)
    }

    /// Whether every sidecar that the task needs is serving.
    func hasSidecars(_ task: SwarmTask) -> Bool {
        guard task.sidecars != nil else { return true }
        let serving: [SwarmTask] = sidecars(ofTask: task.id).filter(\.isServing)
        return task.neededSidecars.allSatisfy { need in serving.contains { $0.serviceID == need.serviceID } }
    }
}

extension SwarmTask {
    /// Whether the task is on its way, and is no restart after a failure.
    var isStartingFirstTime: Bool {
        isLive && startAfter == nil && status.state < .running && !isUnplaceable && missedDeadline != true
    }

    /// Whether it starts only after the other task's stop, because a volume that they share is being moved.
    func awaitsVolume(of other: SwarmTask) -> Bool {
        volumeWait == .arriving && volumeClaims?.contains { other.claims($0.name) } == true
    }
}
