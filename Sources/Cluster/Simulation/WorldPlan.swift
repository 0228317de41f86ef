package import Consensus
package import Dispatching
package import Membership
package import Store
package import SwarmNode

/// What a run is made of; everything else follows from the seed.
package struct WorldPlan: Sendable {
    package var managers = 3
    package var workers = 2
    /// Virtual seconds with faults, and at most so many to come to rest afterwards.
    package var faultSeconds: Int64 = 25
    package var settleSeconds: Int64 = 150
    package var hasFaults = true
    package var hasClients = true
    /// Jobs, global services, health checks, nodes that leave or move, power cuts, rings: more than the fixed
    /// seeds know.
    package var isVaried = false
    /// Machines take what arrived in the last moments in one step, as a busy driver's do.
    package var sharesSteps = false
    package var levels = LevelPlan.uniform
    /// Some of ``Workloads/names``.
    package var workloads: [String] = []
    package var nodeMutations: NodeMutations = []
    package var raftMutations: RaftMutations = []
    package var gossipMutations: MembershipMutations = []
    package var dispatchMutations: DispatchMutations = []
    package var planMutations: PlanMutations = []
    package var worldMutations: WorldMutations = []

    package init() {}

    /// The size of the cluster is drawn from the seed too.
    package init(seed: UInt64) {
        managers = [3, 3, 5, 1][Int(seed % 4)]
        workers = Int(seed / 4 % 4)
    }
}

/// Wrong turns that belong to no single machine.
package struct WorldMutations: OptionSet, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
    /// The planner gives an address that is in use.
    package static let reusesAddresses = WorldMutations(rawValue: 1 << 0)
    /// The scheduler ignores constraints.
    package static let ignoresConstraints = WorldMutations(rawValue: 1 << 1)
    /// Votes and entries are lost by a crash although the disk said that it had them.
    package static let liesAboutSyncing = WorldMutations(rawValue: 1 << 2)
    /// A move is committed with the data of its first pass.
    package static let skipsFinalPass = WorldMutations(rawValue: 1 << 3)
    /// Guards kill six seconds after the end of a lease.
    package static let killsLate = WorldMutations(rawValue: 1 << 4)
}
