import APITypes
import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl swarm upgrade`. Its progress is the nodes' own state, so any machine can resume it.
struct SwarmUpgrade: Sendable {
    static let command: Command = Command(
        "upgrade", "Back up the swarm, and install a package on one node after another over ssh",
        usage: "[OPTIONS] [NODE...]", arguments: .any,
        flags: UpgradeBackup.flags + [
            DebianPackage.flag, FleetWait.flag, Flag("dry-run", .bool, "Check the nodes, and change nothing"),
            Flag("ssh-user", .string, "Log in to all nodes as this user"),
        ]
    ) { invocation in
        try await SwarmUpgrade(
            invocation: invocation, package: try DebianPackage(invocation), wait: try FleetWait(invocation)
        ).run()
    }

    let invocation: Invocation
    let package: DebianPackage
    let wait: FleetWait

    private var client: EngineClient { invocation.client }

    private func run() async throws {
        let all: [Node] = try await client.nodes()
        if let obstacle = UpgradeFloor.obstacle(to: package, among: all, features: try await features()) {
            throw CommandFailure(obstacle + "\nNothing was changed.")
        }
        var chosen: Set<ObjectID> = []
        for argument in invocation.arguments { chosen.insert(try await client.node(argument).id) }
        let nodes: [Node] = all.filter { chosen.isEmpty || chosen.contains($0.id) }
        let (remaining, unfinished): (Set<ObjectID>, Set<ObjectID>) = try await check(nodes)
        guard !remaining.isEmpty else { return invocation.console.print("Nothing to upgrade.") }
        let managers: [ObjectID] = all.filter { $0.managerStatus != nil }.map(\.id)
        if managers.count < 3, !remaining.isDisjoint(with: managers) {
            invocation.console.complain(
                "Warning: with fewer than three managers, the API pauses while one restarts. Containers keep running.")
        }
        guard !invocation.isOn("dry-run") else { return }
        let cluster: Cluster = try await client.cluster()
        let unlockKey: String? = cluster.isAutolocked ? try await client.unlockKey() : nil
        let backup: UpgradeBackup
        do { backup = try await UpgradeBackup.write(of: cluster, for: package.version, invocation) } catch {
            throw CommandFailure("cannot back up the swarm: \(FleetWait.text(of: error))\nNothing was changed.")
        }
        do {
            let isComplete = try await upgrade(remaining, unfinished: unfinished, unlockKey: unlockKey)
            backup.remove(isComplete: isComplete, invocation.console)
        } catch { throw CommandFailure("\(FleetWait.text(of: error))\n\(backup.advice)") }
    }

    /// Returns whether every node of the swarm then runs the package.
    private func upgrade(_ nodes: Set<ObjectID>, unfinished: Set<ObjectID>, unlockKey: String?) async throws -> Bool {
        var remaining = nodes
        while true {
            // The leader may have changed.
            let current: [Node] = try await wait.retry { try await client.nodes() }
            let open: [Node] = current.filter { remaining.contains($0.id) }
            guard let node = UpgradeOrder.next(of: open, unfinished: unfinished) else {
                let count: Int = current.count { UpgradeOrder.version(of: $0) == package.version }
                invocation.console.print("\(count) of \(current.count) nodes run \(package.version).")
                (try? await SwarmLevel.read(from: client))?.warn(on: invocation.console)
                return count == current.count
            }
            remaining.remove(node.id)
            do { try await connect(to: node) { try await upgrade(node, on: $0, unlockKey: unlockKey) } } catch {
                throw CommandFailure(
                    "the upgrade stopped at \(UpgradeOrder.name(of: node)): \(FleetWait.text(of: error))\n"
                        + "Nodes left unchanged: \(remaining.count). Fix the cause, and repeat the command to resume.")
            }
        }
    }

    /// Nil if the manager lacks the route.
    private func features() async throws(SwarmError) -> JSONValue? {
        do { return try await client.json("/swarmd/features") } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    /// Visits every node before anything changes, and returns those to upgrade.
    private func check(_ nodes: [Node]) async throws -> (remaining: Set<ObjectID>, unfinished: Set<ObjectID>) {
        var (remaining, unfinished, failures): (Set<ObjectID>, Set<ObjectID>, [String]) = ([], [], [])
        for node in nodes.sorted(by: { UpgradeOrder.name(of: $0) < UpgradeOrder.name(of: $1) }) {
            let (name, version): (String, String) = (UpgradeOrder.name(of: node), UpgradeOrder.version(of: node))
            do {
                try await connect(to: node) { server in
                    let state: ServerState = try await inspect(node, on: server)
                    if state.upgradingNode == node.id { unfinished.insert(node.id) }
                    guard state.upgradingNode == node.id || version != package.version else {
                        return server.report("\(name) is up to date")
                    }
                    if let obstacle = state.obstacle(to: package) { throw CommandFailure(obstacle) }
                    remaining.insert(node.id)
                    server.report("\(name) will be upgraded from \(version)")
                }
            } catch { failures.append("cannot upgrade \(name) at \(address(of: node)): \(FleetWait.text(of: error))") }
        }
        guard failures.isEmpty else {
            throw CommandFailure(
                failures.joined(separator: "\n")
                    + "\nNothing was changed. To leave a node out, name the others. To set "
                    + "its address, run `swarmctl node update --label-add \(Server.addressLabel)=USER@HOST NODE`.")
        }
        return (remaining, unfinished)
    }

    /// Throws unless the server is that node. A private address may lead the client to another machine.
    private func inspect(_ node: Node, on server: Server) async throws -> ServerState {
        let state: ServerState = try await server.inspect(for: package)
        if state.upgradingNode == node.id { return state }
        guard let membership = await server.membership(), membership.state != "locked" else {
            throw CommandFailure("swarmd does not answer there, or is locked. Start or unlock it.")
        }
        guard membership.nodeID == node.id else {
            throw CommandFailure(
                "the machine there, \(state.hostname), is not this node. If the node has left the swarm, run "
                    + "`swarmctl node rm \(node.id)`.")
        }
        return state
    }

    private func upgrade(_ node: Node, on server: Server, unlockKey: String?) async throws {
        let state: ServerState = try await inspect(node, on: server)
        let running: String? = try? await server.client.json("/version")["SwarmdVersion"]?.text
        if state.version != package.version || running != package.version {
            try await server.install(package) {
                try await awaitQuorum(without: node.id, on: server)
                try await server.set(.upgrading, to: node.id)
            }
        }
        server.report("waiting for \(UpgradeOrder.name(of: node))")
        try await wait.retry { try await requireReady(node, on: server, unlockKey: unlockKey) }
        try await server.set(.upgrading, to: nil)
        server.report("\(UpgradeOrder.name(of: node)) is ready")
    }

    private func awaitQuorum(without id: ObjectID, on server: Server) async throws {
        server.report("checking the quorum")
        try await wait.retry {
            let nodes: [Node] = try await client.nodes()
            let managers: [ObjectID] = nodes.filter { $0.managerStatus != nil }.map(\.id)
            guard managers.count > 1, managers.contains(id) else { return }
            // The list shows a manager as reachable for some seconds after it has stopped.
            let report: DoctorReport = try await client.get("/swarmd/doctor/cluster", ["node": id, "wait": "0s"])
            let silent: [String] = report.problems.filter { $0.check == .nodes }.flatMap { $0.nodes ?? [] }
            let obstacle: String? = UpgradeOrder.obstacle(toRestarting: id, among: nodes, silent: silent)
            if let obstacle { throw CommandFailure(obstacle) }
        }
    }

    private func requireReady(_ old: Node, on server: Server, unlockKey: String?) async throws {
        let isManager: Bool = old.managerStatus != nil
        guard let membership = await server.membership() else {
            throw CommandFailure("swarmd does not answer. See `journalctl -u swarmd` there.")
        }
        if membership.state == "locked", isManager, let unlockKey {
            try await server.client.post("/swarm/unlock", body: SwarmUnlockBody(key: unlockKey))
        }
        // Reads are linearizable, so a manager that answers one has a current log.
        let node: Node = try await (isManager ? server.client : client).node(old.id)
        guard UpgradeOrder.version(of: node) == package.version else {
            throw CommandFailure(
                "it still reports version \(UpgradeOrder.version(of: node)). See `systemctl status swarmd` there.")
        }
        guard UpgradeOrder.isReachable(node) else { throw CommandFailure("it is not ready. See `swarmctl node ls`.") }
        let report: DoctorReport = try await server.client.get("/swarmd/doctor")
        if let problem = report.problems.first(where: { [.daemon, .runtime].contains($0.check) }) {
            throw CommandFailure(problem.line)
        }
    }

    private func address(of node: Node) -> String {
        let contextUser: String? =
            if case .ssh(let destination) = client.host.transport { destination.user } else { nil }
        return UpgradeOrder.sshAddress(of: node, user: invocation.flag("ssh-user"), defaultUser: contextUser)
    }

    private func connect(to node: Node, _ body: (Server) async throws -> Void) async throws {
        try await Server.with(address(of: node), invocation.console, body)
    }
}
