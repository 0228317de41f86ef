import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Takes a running node out of its swarm without costing the others their quorum.
@NodeLoop
struct Departure {
    /// How long the node's tasks may take to stop.
    static let stopTimeout: Duration = .seconds(120)

    private let driver: NodeDriver

    init(_ driver: NodeDriver) { self.driver = driver }

    /// A manager's log shows its demotion before the others have committed it, and until then they may need its vote.
    /// A worker's certificate proves that they have.
    func awaitDemotion() async throws(SwarmError) {
        guard driver.machine?.isManager == false, driver.session?.hasManagerCertificate == true else { return }
        await driver.wait(upTo: NodeMachine.farewellTimeout) { !$0.mayBeNeeded }
        guard driver.machine?.isManager == false, driver.machine?.mayBeNeeded == true else { return }
        throw SwarmError(
            .unavailable,
            "this node is being demoted, and the other managers have not confirmed it yet: they may lose "
                + "their quorum if it leaves now. Try again once it reaches them, or use `--force`")
    }

    /// Refuses what only `--force` may do.
    func checkSafety() throws(SwarmError) {
        if let damage = driver.session?.damage { throw damage }
        if let machine = driver.machine, machine.isManager { throw Self.refusal(machine) }
    }

    /// Stops the node's tasks and announces that it leaves.
    func run() async {
        // Managers that look dead from here may be back in a moment, and count on this one's vote.
        let hasPeers = driver.machine.map { $0.voters.count > 1 || !$0.likelyPeers.isEmpty } == true
        driver.step(.leave)
        await driver.wait(upTo: Self.stopTimeout) { $0.agent.isEmpty }
        if hasPeers { await driver.wait(upTo: NodeMachine.departureTimeout) { $0.mayGo } }
    }

    private static func refusal(_ machine: NodeMachine) -> SwarmError {
        let managers = machine.store.nodes.sorted.filter { $0.spec.role == "manager" }
        let reachable = managers.filter {
            $0.id == machine.nodeID || ($0.status.state != "down" && !machine.deadNodes.contains($0.id))
        }
        var text = "You are attempting to leave the swarm on a node that is participating as a manager. "
        if managers.count <= 1 {
            text += "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this "
            return SwarmError(.unavailable, text + "message. ")
        }
        if reachable.count - 1 <= (managers.count - 1) / 2 || managers.count == 2 {
            text += "Removing this node leaves \(reachable.count - 1) managers out of \(managers.count). Without a "
            text += "Raft quorum your swarm will be inaccessible. "
        }
        text += "The only way to restore a swarm that has lost consensus is to reinitialize it with "
        return SwarmError(.unavailable, text + "`--force-new-cluster`. Use `--force` to suppress this message.")
    }
}
