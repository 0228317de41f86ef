import Dispatching
import Execution
import SwarmCore
import SwarmModel

/// When this node asks for the leases of its fenced tasks, and what it makes of the answers.
struct LeaseRenewal: Sendable {
    private var askedAt: Instant?
    private var askedIn: SessionID?
    private var askedFor: Set<ObjectID> = []
    private(set) var renewedFrom: Instant?

    var nextDeadline: Instant? { askedAt.map { $0 + Lease.renewalInterval } }

    /// A new task and a new session do not wait for the interval.
    mutating func advance(_ agent: AgentMachine, in session: SessionID?, at now: Instant) -> (
        LeaseRequest?, [AgentEffect]
    ) {
        guard !agent.leases.isEmpty else {
            askedAt = nil
            return (nil, [])
        }
        guard nextDeadline ?? now <= now || session != askedIn || !askedFor.isSuperset(of: agent.leases.keys) else {
            return (nil, [])
        }
        // A guard may die during an outage too, when no renewal replaces it.
        let unrenewed: [ObjectID] = askedAt != nil && renewedFrom == askedAt ? [] : agent.leases.keys.sorted()
        let checks: [AgentEffect] = unrenewed.compactMap { id in
            guard let machine = agent.machines[id], machine.mayHaveProcess else { return nil }
            // The guard of a task that was fenced while it ran, and has no lease yet, would kill it at once.
            if machine.awaitsLease, machine.fence != nil || agent.tasks[id]?.partnerID != nil { return nil }
            return .lease(task: id, containerID: machine.containerID, term: nil)
        }
        (askedAt, askedIn, askedFor) = (now, session, Set(agent.leases.keys))
        return (session.map { LeaseRequest(session: $0, sentAt: now) }, checks)
    }

    mutating func renewed(_ tasks: [ObjectID], from start: Instant, _ agent: AgentMachine, at now: Instant)
        -> [AgentEffect]
    {
        guard renewedFrom ?? start <= start, start <= now else { return [] }
        renewedFrom = start
        let sidecars: [ObjectID] = agent.leases.keys.filter { agent.tasks[$0]?.partnerID.map(tasks.contains) == true }
        // A leader ends a task with a storage fence only once it is dead. One of release 0.5 does not list such tasks.
        let running: [ObjectID] = agent.leases.keys.filter { id in
            agent.machines[id].map { $0.fence != nil && $0.mayHaveProcess } == true
        }
        return Set(tasks + sidecars + running).sorted().compactMap { id in
            guard let length = agent.leases[id], start + length > now, let container = agent.containerID(ofTask: id)
            else { return nil }
            return .lease(task: id, containerID: container, term: start..<start + length)
        }
    }
}
