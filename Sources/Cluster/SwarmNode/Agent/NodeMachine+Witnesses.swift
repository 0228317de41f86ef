import Dispatching
import SwarmCore
import SwarmModel

/// A node's three parts in a ``StorageFence``: it holds fenced tasks, is a witness for others, and may be the leader.
extension NodeMachine {
    mutating func askWitnesses(at now: Instant) -> [NodeEffect] {
        var effects: [NodeEffect] = vouched.release(agent, at: now).map { .agent($0) }
        guard !agent.leases.isEmpty else { return effects }
        for node in vouched.ask(agent, renewedFrom: renewal.renewedFrom, at: now) {
            effects += post(.witness(.vouchForMe(sentAt: now)), to: node)
        }
        return effects
    }

    mutating func receive(_ message: WitnessMessage, from source: ObjectID, at now: Instant) -> [NodeEffect] {
        switch message {
        case .vouchForMe, .inquiry:
            guard let answer = witness?.answer(message, from: source, at: now) else { return [] }
            return post(.witness(answer), to: source)
        case .vouched(let sentAt): return extendLeases(by: source, from: sentAt, at: now)
        case .testimony(let node, let sentAt, let quiet):
            guard manager?.inquiries[node] != nil else { return [] }
            manager?.inquiries[node]?.record(quiet, of: source, askedAt: sentAt, at: now)
            manager?.nodesToCheck.insert(node)
            return []
        }
    }

    mutating func extendLeases(by witness: ObjectID, from time: Instant?, at now: Instant) -> [NodeEffect] {
        guard let time else { return [] }
        return vouched.vouched(by: witness, from: time, agent, renewedFrom: renewal.renewedFrom, at: now)
            .map { .agent($0) }
    }
}
