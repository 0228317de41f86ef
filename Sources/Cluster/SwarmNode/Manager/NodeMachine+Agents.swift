import Consensus
import Dispatching
import Store
import SwarmCore
import SwarmModel

/// The manager's side of the agents' sessions, and both sides of their leases.
extension NodeMachine {
    /// To each agent the way by which it is heard.
    mutating func post(_ messages: [Dispatcher.Outgoing]) -> [NodeEffect] {
        messages.flatMap { outgoing -> [NodeEffect] in
            guard let relay = manager?.relays[outgoing.node] else {
                return post(.toAgent(outgoing.message), to: outgoing.node)
            }
            return post(.relayToAgent(outgoing.message, of: outgoing.node), to: relay)
        }
    }

    /// An agent speaks to this node as its manager.
    ///
    /// `source` is the agent's node, or the manager that relays its messages.
    mutating func serve(
        _ message: AgentMessage, of node: ObjectID, from source: ObjectID, at now: Instant
    ) -> [NodeEffect] {
        guard manager != nil else {
            // Once is enough: the other manager took this one for the leader.
            guard source == node else { return [] }
            if isManager, let leader = knownLeader, leader == message.leader {
                return post(.relayToLeader(message, of: node), to: leader.nodeID)
            }
            guard case .open = message else { return [] }
            return post(.toAgent(.notLeader(knownLeader)), to: node)
        }
        if manager?.levels.note(message, of: node, store) == true { manager?.nodesToCheck.insert(node) }
        guard manager?.levels.outdated.contains(node) == false else { return [] }
        guard let outcome = manager?.dispatcher.receive(message, from: node, store, at: now) else { return [] }
        manager?.report(outcome)
        if case .routesConfirmed(let position) = message { manager?.routes.confirm(position, by: node) }
        if case .renewLeases(let request) = message { manager?.leases.receive(request, from: node) }
        manager?.heard(node, through: source == node ? nil : source, store, at: now)
        return post(outcome.messages)
    }

    /// Sends what a round has derived.
    mutating func dispatched(_ result: DispatchRound.Result, at now: Instant) -> [NodeEffect] {
        guard let messages = manager?.dispatcher.finishRound(result, at: now) else { return [] }
        manager?.routes.roundFinished()
        for outgoing in messages {
            guard case .update(let update) = outgoing.message, case .held = update.base else { continue }
            // The node has a session now.
            manager?.nodesToCheck.insert(outgoing.node)
            manager?.mustCheckVoters = true
        }
        return post(messages)
    }

    mutating func renewLeases(at now: Instant) -> [NodeEffect] {
        guard !agent.leases.isEmpty || renewal.nextDeadline != nil else { return [] }
        let (request, checks) = renewal.advance(agent, in: session.session, at: now)
        let effects: [NodeEffect] = checks.map { .agent($0) }
        guard let request else { return effects }
        return effects + post(.toManager(.renewLeases(request)), to: session.relay ?? request.session.leader.nodeID)
    }

    /// Asks the quorum whether this node still leads. ``grantLeases(at:)`` follows if it does.
    mutating func confirmLeases(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        guard manager?.leases.needsRound == true else { return [] }
        nextTicket += 1
        manager?.leases.beginRound(ticket: nextTicket)
        return interpret(raft.receive(.read(ticket: nextTicket), at: now), at: now, time)
    }

    mutating func grantLeases(at now: Instant) -> [NodeEffect] {
        guard let ahead = manager?.pipeline.store, let answers = manager?.leases.finishRound(ahead, at: now) else {
            return []
        }
        return post(answers)
    }
}
