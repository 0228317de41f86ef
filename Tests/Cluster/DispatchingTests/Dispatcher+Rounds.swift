import Dispatching
import Store
import SwarmCore
import SwarmModel

/// Drives a dispatcher whose rounds take no time.
extension Dispatcher {
    /// Without `commits`, anything may have changed.
    mutating func storeChanged(
        _ store: ObjectStore, managers: [ObjectID], by commits: [Commit]? = nil, at now: Instant
    ) -> [Outgoing] {
        if commits == nil { noteNewStore() }
        for commit in commits ?? [] { note(commit) }
        let announcements = follow(store, managers: managers, at: now)
        return announcements + runRound(store, at: now)
    }

    mutating func receive(
        _ message: AgentMessage, from node: ObjectID, _ store: ObjectStore, managers: [ObjectID], at now: Instant
    ) -> Outcome {
        _ = follow(store, managers: managers, at: now)
        var outcome = receive(message, from: node, store, at: now)
        outcome.messages += runRound(store, at: now)
        return outcome
    }

    private mutating func runRound(_ store: ObjectStore, at now: Instant) -> [Outgoing] {
        guard let round = beginRound(store, at: now) else { return [] }
        return finishRound(round.run(), at: now)
    }
}
