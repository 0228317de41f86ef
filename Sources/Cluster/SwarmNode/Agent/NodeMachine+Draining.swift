import Dispatching
import Membership
import Store
import SwarmCore
import SwarmModel

/// The answer to a leader's request, held until the kernel and the resolver have a version of the agent's networks.
struct PendingConfirmation: Sendable {
    var request: AgentSession.RouteRequest
    var networkVersion: UInt64
}

/// Connects ``TaskDrains`` and the leader's `RouteTracker` with the other parts of the node.
extension NodeMachine {
    mutating func advanceDrains(at now: Instant, _ time: Timestamp) -> [NodeEffect] {
        var effects: [NodeEffect] = []
        while drains.isDue(at: now) {
            let outcome: TaskDrains.Outcome = drains.advance(agent, isLeaving: departure != nil, at: now)
            effects += outcome.effects.map { .agent($0) }
            for event in outcome.events { effects += absorb(agent.receive(event, at: time), at: now, time) }
        }
        return effects
    }

    /// Answers the leader's request once the assignment that it names has been applied.
    mutating func confirmRoutes() -> [NodeEffect] {
        // An agent that has yet to list its containers has not turned its assignment into networks.
        if session.isRouteRequestDue, agent.knowsContainers, let request = session.takeRouteRequest(),
            request != confirmation?.request
        {
            confirmation = PendingConfirmation(request: request, networkVersion: agent.networkVersion)
        }
        guard let pending = confirmation, agent.appliedNetworkVersion >= pending.networkVersion else { return [] }
        confirmation = nil
        return post(.toManager(.routesConfirmed(pending.request.position)), to: pending.request.source)
    }

    /// The leader's part.
    mutating func trackRoutes(at now: Instant) -> [NodeEffect] {
        guard manager?.routes.isDue(at: now) == true, let dispatcher = manager?.dispatcher, var routes = manager?.routes
        else { return [] }
        // Leaves one reference, so that the tracker changes in place.
        manager?.routes = RouteTracker()
        let outcome: RouteTracker.Outcome = routes.advance(store, dispatcher, at: now) { routePeer($0) }
        manager?.routes = routes
        return post(outcome.messages) + (outcome.overdue.isEmpty ? [] : [.routesUnconfirmed(by: outcome.overdue)])
    }

    private func routePeer(_ id: ObjectID) -> RouteTracker.Peer {
        if deadNodes.contains(id) { return .gone }
        // A node that was down before this daemon started is unknown to gossip.
        let isHeard: Bool = id == nodeID || hosts[id] != nil || gossip?.member(id)?.isPresent == true
        if !isHeard, store.nodes[id]?.status.state == "down" { return .gone }
        return mutations.contains(.waitsForNoConfirmation) ? .gone : .confirms
    }
}
