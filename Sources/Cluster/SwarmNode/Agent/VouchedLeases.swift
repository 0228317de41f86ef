import Dispatching
import Execution
import SwarmCore
import SwarmModel

/// The node's half of each ``StorageFence``: it asks the witnesses while no leader renews the leases.
struct VouchedLeases: Sendable {
    /// A leader that has not answered for this long may be gone.
    private static let leaderPatience: Duration = .seconds(3)

    private var firstAskedAt: Instant?
    private var askedAt: Instant?
    private var previouslyAskedAt: Instant?
    private var vouchedAt: [ObjectID: Instant] = [:]
    /// By task, the start of the last lease that witnesses gave.
    private var starts: [ObjectID: Instant] = [:]
    /// By task, the number of the fence under which its lease was made endless.
    private var endless: [ObjectID: Int] = [:]

    /// Returns the witnesses to ask. `renewedFrom` is the start of the leader's last leases.
    mutating func ask(_ agent: AgentMachine, renewedFrom: Instant?, at now: Instant) -> [ObjectID] {
        guard renewedFrom.map({ now - $0 >= Self.leaderPatience }) ?? true else {
            (firstAskedAt, askedAt, previouslyAskedAt, vouchedAt, starts) = (nil, nil, nil, [:], [:])
            return []
        }
        guard askedAt.map({ now - $0 >= Lease.renewalInterval }) ?? true else { return [] }
        let witnesses: Set<ObjectID> = Set(Self.running(in: agent).flatMap(\.terms.witnesses))
        guard !witnesses.isEmpty else { return [] }
        firstAskedAt = firstAskedAt ?? now
        previouslyAskedAt = askedAt
        askedAt = now
        return witnesses.sorted()
    }

    /// Returns the leases that this answer extends. None of them begins before the leader's last one.
    mutating func vouched(
        by witness: ObjectID, from time: Instant, _ agent: AgentMachine, renewedFrom: Instant?, at now: Instant
    ) -> [AgentEffect] {
        guard let firstAskedAt, time >= firstAskedAt, time <= now, vouchedAt[witness].map({ $0 < time }) ?? true else {
            return []
        }
        vouchedAt[witness] = time
        var effects: [AgentEffect] = []
        for (id, container, terms) in Self.running(in: agent) {
            guard let start = terms.leaseStart(vouchedAt: vouchedAt), start + terms.lease > now,
                [starts[id], renewedFrom].allSatisfy({ $0.map { $0 < start } ?? true })
            else { continue }
            starts[id] = start
            effects.append(.lease(task: id, containerID: container, term: start..<start + terms.lease))
        }
        return effects
    }

    /// The time from which a machine vouches if it has just said that its daemon is not running.
    ///
    /// That daemon will not deny it, since a ``Witness`` answers only for the time since its start. The refusal may be
    /// older than the last question, so it counts from the one before.
    var timeOfRefusal: Instant? { previouslyAskedAt }

    /// Frees the tasks whose fence once needed a lease, and needs none now.
    mutating func release(_ agent: AgentMachine, at now: Instant) -> [AgentEffect] {
        guard endless != agent.endedLeases else { return [] }
        defer { endless = agent.endedLeases }
        return agent.endedLeases.filter { endless[$0.key] != $0.value }.keys.sorted().compactMap { id in
            agent.containerID(ofTask: id).map { .lease(task: id, containerID: $0, term: now..<Lease.never) }
        }
    }

    /// Only a leader lets a task start.
    private static func running(in agent: AgentMachine) -> [(task: ObjectID, container: String, terms: FenceTerms)] {
        agent.leases.keys.sorted().compactMap { id in
            guard let machine = agent.machines[id], machine.mayHaveProcess, let fence = machine.fence else {
                return nil
            }
            return (id, machine.containerID, fence.terms)
        }
    }
}
