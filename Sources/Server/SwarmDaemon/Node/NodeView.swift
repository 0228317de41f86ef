import ClusterSecurity
import Consensus
import Dispatching
import LibCrypto
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// What a feature may know of its node and ask of the swarm. It cannot step the machine or reach the session's keys.
@NodeLoop
struct NodeView {
    private let driver: NodeDriver

    nonisolated init(_ driver: NodeDriver) { self.driver = driver }

    /// Nil outside a swarm.
    var nodeID: ObjectID? { driver.nodeID }
    var isManager: Bool { driver.isManager }
    var isLeader: Bool { driver.isLeader }
    var leaderID: ObjectID? { driver.machine?.leaderID }
    var leaderTerm: Term? { driver.leaderTerm }
    /// Changes whenever the node opens or closes its session with a swarm.
    var generation: Int { driver.generation }
    /// This manager's copy, which may be behind. ``read()`` returns a current one.
    var store: ObjectStore { driver.store }
    var assignedTasks: TaskList { driver.assignedTasks }
    /// This node's certificate with its chain, and the roots that it trusts.
    var certificates: (chain: [X509Certificate], roots: [X509Certificate])? {
        driver.session.map { ($0.identity.chain, $0.identity.trust.roots) }
    }
    var managers: ManagerClient { ManagerClient(driver: driver) }

    func containerID(ofTask id: ObjectID) -> String? { driver.machine?.agent.containerID(ofTask: id) }
    func phase(ofTask id: ObjectID) -> ProcessPhase? { driver.machine?.agent.phase(ofTask: id) }
    func requireManager() throws(SwarmError) { try driver.requireManager() }
    nonisolated func read() async throws(SwarmError) -> ObjectStore { try await driver.read() }

    /// Writes as the daemon. No feature's hook sees it, so it cannot replace a user's request in the audit log.
    nonisolated func write(_ request: ControlRequest) async throws(SwarmError) {
        _ = try await driver.write(needsManager: true) { .request(ticket: $0, request, freshTokens: nil) }
    }

    /// Checks the condition after each step of the node. Returns false if it did not hold in time.
    func wait(upTo limit: Duration, until condition: @escaping () -> Bool) async -> Bool {
        await driver.wait(upTo: limit) { _ in condition() }
    }
}
