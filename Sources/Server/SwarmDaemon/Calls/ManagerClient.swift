import Dispatching
import SwarmCore
import SwarmNode
import Transport

/// Calls the swarm's other managers.
@NodeLoop
struct ManagerClient {
    static let noManager = SwarmError(.unavailable, "this node has no address of a manager")

    let driver: NodeDriver

    /// Tries one manager after the other, and throws the last one's error if none answers.
    func call<Caller, Request, Response>(
        _ call: NodeCall<Caller, Request, Response>, _ request: Request, timeout: Duration? = nil
    ) async throws(SwarmError) -> Response {
        var failure = Self.noManager
        for route in routes() {
            do throws(SwarmError) {
                let response: Response = try await DirectClient(driver: driver)
                    .call(call, request, to: route, needsManager: true, timeout: timeout)
                driver.session?.managerBackoff.noteSuccess()
                return response
            } catch { failure = error }
        }
        throw failure
    }

    /// Records a failed call, and returns how long to wait before repeating it. No feature has a delay of its own.
    func backOff() -> Duration {
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        let now: Instant = driver.clock.now()
        return driver.session?.managerBackoff.noteFailure(at: now, using: &generator) ?? ManagerBackoff.maximum
    }

    func waitToRetry() async { await driver.clock.sleep(for: backOff()) }

    /// The other managers, the leader first.
    func routes() -> [PeerRoute] {
        guard let machine = driver.machine, let session = driver.session else { return [] }
        var peers = driver.knownPeers.filter(\.isManager)
        for peer in session.record.peers where peer.isManager && !peers.contains(where: { $0.nodeID == peer.nodeID }) {
            peers.append(peer)
        }
        let leader = machine.leaderID
        // Gossip may not know a restored manager yet. The session's connection to it needs no address.
        let isLeaderMissing = leader != machine.nodeID && !peers.contains { $0.nodeID == leader }
        let extra = isLeaderMissing && machine.session.session != nil ? leader.map { [machine.route(to: $0)] } : nil
        peers.sort { ($0.nodeID == leader ? 0 : 1, $0.nodeID) < ($1.nodeID == leader ? 0 : 1, $1.nodeID) }
        return ((extra ?? []) + peers.map { PeerRoute(nodeID: $0.nodeID, addresses: $0.addresses) })
            .map(session.complete)
    }
}
