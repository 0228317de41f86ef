import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Optional clients and checks for one feature. A run without the workload draws no random number for it.
protocol Workload {
    /// Called every 100 to 700 ms while faults are injected, with a manager that is up.
    mutating func act(in world: inout World, through manager: Int) throws(Violation)
    /// Called whenever the agreed state has moved forward, possibly by several commits.
    mutating func observe(_ before: ObjectStore, _ after: ObjectStore, in world: inout World) throws(Violation)
    /// Called with the state that a leader has planned from, and the state that its plan would lead to.
    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World)
        throws(Violation)
    /// Called every 500 ms after the faults, until the cluster is at rest. Nothing may be written at rest.
    mutating func windDown(in world: inout World, through leader: Int) throws(Violation)
    /// The first thing that is not yet as it should be; nil at rest.
    func unsettled(_ store: ObjectStore) -> String?
    /// The ordinary clients neither change nor remove these services.
    func owns(_ service: Service) -> Bool
    /// Whether ``unsettled(_:)`` replaces the ordinary check of this service's tasks.
    func replacesRestCheck(of service: Service) -> Bool
}

extension Workload {
    func checkPlan(from before: ObjectStore, to after: ObjectStore, at time: Timestamp, in world: World) {}
}

/// The workloads that ``WorldPlan/workloads`` can name.
package enum Workloads {
    package static var names: [String] { all.keys.sorted() }

    static var all: [String: any Workload] {
        var all: [String: any Workload] = [:]
        all["jobs"] = JobWorkload()
        all["autoscaling"] = AutoscalingWorkload()
        all["placement"] = PlacementWorkload()
        all[FeatureWorkload.name] = FeatureWorkload()
        all["volumes"] = VolumeWorkload()
        all[HomeWorkload.name] = HomeWorkload()
        all[FailoverWorkload.name] = FailoverWorkload()
        all["sharing"] = SharingWorkload()
        all["sidecars"] = SidecarWorkload()
        return all
    }
}

extension World {
    mutating func runWorkloads() throws(Violation) {
        guard !isCalm else { return }
        schedule(.workload, after: milliseconds(100...700))
        try forEachWorkload { workload, world throws(Violation) in
            let managers = world.nodes.filter {
                $0.isMember && $0.machine?.isManager == true && $0.pausedUntil <= world.now
            }
            guard !managers.isEmpty else { return }
            let manager = managers[world.below(managers.count)].index
            try workload.act(in: &world, through: manager)
        }
    }

    mutating func windDownWorkloads() throws(Violation) {
        try forEachWorkload { workload, world throws(Violation) in
            guard let leader = world.nodes.firstIndex(where: { $0.machine?.isLeader == true }) else { return }
            try workload.windDown(in: &world, through: leader)
        }
    }

    mutating func showWorkloads(_ before: ObjectStore) throws(Violation) {
        guard !workloads.isEmpty, checker.truth.index != before.index else { return }
        unobserved.append((before, checker.truth))
        try forEachWorkload { _, _ in }
    }

    mutating func showWorkloads(_ plan: Plan, from store: ObjectStore, at time: Timestamp) throws(Violation) {
        guard !workloads.isEmpty, !plan.actions.isEmpty else { return }
        checker.writers.noteLostNodes(in: store)
        var after: ObjectStore = store
        _ = after.apply(Transaction(actions: plan.actions, time: time), at: store.index + 1)
        if self.plan.workloads.contains(HomeWorkload.name) { volumes.homes.notePlan(from: store, to: after, at: now) }
        try TrafficCheck.checkPlan(from: store, to: after, at: time, in: self)
        try checker.losses.checkPlan(from: store, to: after, in: self)
        for workload in workloads { try workload.checkPlan(from: store, to: after, at: time, in: self) }
    }

    /// What the leader would make of a request in the agreed state.
    func dryRun(_ request: ControlRequest) -> Result<RequestHandler.Outcome, SwarmError> {
        let handler = RequestHandler(store: checker.truth, time: clocks(of: 0).1, nodeID: nodes[0].id)
        var generator = SeededGenerator(seed: 0)
        return Result { () throws(SwarmError) in try handler.handle(request, using: &generator) }
    }

    /// A workload's request can commit within its own call. It sees that change once the call has returned.
    private mutating func forEachWorkload(
        _ body: (inout any Workload, inout World) throws(Violation) -> Void
    ) throws(Violation) {
        guard !isInWorkload else { return }
        isInWorkload = true
        defer { isInWorkload = false }
        var all = workloads
        for index in all.indices { try body(&all[index], &self) }
        while !unobserved.isEmpty {
            let (before, after) = unobserved.removeFirst()
            for index in all.indices { try all[index].observe(before, after, in: &self) }
        }
        workloads = all
    }
}
