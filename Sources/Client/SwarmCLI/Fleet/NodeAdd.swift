import APITypes
import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl node add`. Each step looks at what exists, so a repeated command resumes.
struct NodeAdd: Sendable {
    static let command: Command = Command(
        "add", "Install swarmd on a server over ssh, and start or join the swarm",
        usage: "[OPTIONS] [USER@]HOST[:PORT]", arguments: .exactly(1),
        flags: [
            DebianPackage.flag, FleetWait.flag, SwarmVerbs.advertiseFlag, SwarmVerbs.dataPathFlag,
            Flag("manager", .bool, "Make the node a manager; the first node always is one"),
            Flag("new-swarm", .bool, "Start a new swarm, whichever one the current context names"),
            Flag("skip-checks", .bool, "Only warn about problems of the host and about blocked ports"),
        ]
    ) { invocation in
        let (package, wait): (DebianPackage, FleetWait) = (try DebianPackage(invocation), try FleetWait(invocation))
        try await Server.with(invocation.arguments[0], invocation.console) { server in
            let swarm: Cluster? =
                invocation.isOn("new-swarm") ? nil : try await FleetContexts(invocation).selectedSwarm()
            try await NodeAdd(invocation: invocation, package: package, wait: wait, server: server, swarm: swarm).run()
        }
    }

    let invocation: Invocation
    let package: DebianPackage
    let wait: FleetWait
    let server: Server
    /// Nil if this server starts the swarm.
    let swarm: Cluster?

    private var manager: EngineClient { swarm == nil ? server.client : invocation.client }
    private var wantsManager: Bool { swarm == nil || invocation.isOn("manager") }

    private func run() async throws {
        var outcome: String = "Nothing was changed."
        do {
            let request: SwarmJoinBody? = try await joinRequest()
            server.report("checking the server")
            let state: ServerState = try await server.inspect(for: package)
            let membership: EngineInfo.Swarm? = await server.membership()
            let isMember: Bool = try await isMember(membership, state)
            let installs: Bool = !isMember && (state.version != package.version || membership == nil)
            if installs, let obstacle = state.obstacle(to: package) { throw CommandFailure(obstacle) }
            outcome = "Repeat the command to resume."
            if installs { try await server.install(package, addsManagerPrograms: wantsManager) }
            if !isMember {
                try await enter(request)
            } else if state.version == package.version {
                server.report("already in this swarm")
            } else {
                server.report("already in this swarm, and keeps its version until `swarmctl swarm upgrade`")
            }
            try await finish(isNew: !isMember || state.isBeingAdded)
        } catch {
            throw CommandFailure("cannot add \(server.address): \(FleetWait.text(of: error))\n\(outcome)")
        }
    }

    /// A node joins as a paused worker, so that it gets neither tasks nor a vote before its ports are tested.
    private func joinRequest() async throws -> SwarmJoinBody? {
        guard let swarm else { return nil }
        var body: SwarmJoinBody = SwarmJoinBody()
        guard let token = swarm.joinTokens?.worker, token.hasPrefix("SWMTKN-") else {
            throw CommandFailure("your role may not read the join token. Use the role admin.")
        }
        let addresses: [String] = try await manager.nodes().compactMap(\.managerStatus)
            .filter { $0.reachability == "reachable" && !$0.addr.hasPrefix("127.") }.map(\.addr)
        guard !addresses.isEmpty else {
            throw CommandFailure(
                "the swarm at \(manager.host) has only a loopback address. Start another swarm with --new-swarm.")
        }
        (body.JoinToken, body.RemoteAddrs, body.Availability) = (token, addresses, "pause")
        body.ListenAddr = AddressArgument.listening(invocation.flags)
        body.AdvertiseAddr = invocation.flag("advertise-addr") ?? ""
        body.DataPathAddr = invocation.flag("data-path-addr") ?? ""
        return body
    }

    /// Throws if the server is, or may be, in another swarm.
    private func isMember(_ membership: EngineInfo.Swarm?, _ state: ServerState) async throws -> Bool {
        if membership?.state == "inactive" || membership == nil && !state.hasSwarmData { return false }
        guard let id = membership?.nodeID, !id.isEmpty else {
            throw CommandFailure(
                "it has a swarm's data, but its swarmd is stopped, locked or removed. Start or unlock it there first.")
        }
        if swarm != nil {
            if try await manager.nodes().contains(where: { $0.id == id }) { return true }
        } else if membership?.controlAvailable == true {
            if state.isBeingAdded || FleetContexts(invocation).savedName(of: server) != nil {
                return true
            }
        }
        throw CommandFailure(
            "it is a node of another swarm, or was removed from this one. To manage that swarm, run `swarmctl context "
                + "create NAME --docker host=ssh://root@MANAGER`. To reuse the node, run `swarmctl swarm leave` there."
        )
    }

    private func enter(_ request: SwarmJoinBody?) async throws {
        let report: DoctorReport = try await wait.retry { try await server.client.get("/swarmd/doctor") }
        warn(about: report.findings.filter { $0.status == .note && $0.check == .firewall })
        try refuse(report.problems, "`swarmctl doctor` found problems there")
        try await server.set(.adding, to: "")
        guard let request else {
            server.report("starting a new swarm")
            var body: SwarmInitBody = SwarmInitBody()
            body.ListenAddr = AddressArgument.listening(invocation.flags)
            body.AdvertiseAddr = invocation.flag("advertise-addr") ?? ""
            body.DataPathAddr = invocation.flag("data-path-addr") ?? ""
            try await server.client.post("/swarm/init", body: body)
            return
        }
        server.report("joining the swarm at \(manager.host)")
        do throws(SwarmError) { try await server.client.post("/swarm/join", body: request) } catch {
            // After a timeout, the daemon goes on joining.
            guard await server.membership()?.nodeID?.isEmpty != false else { return }
            throw CommandFailure(
                "\(error.message)\nIf no manager was reached, allow its port 2377/tcp from this server.")
        }
    }

    private func finish(isNew: Bool) async throws {
        let node: Node = try await wait.retry {
            let node: Node = try await manager.node(try await NodeVerbs.resolve("self", server.client))
            guard node.status.state == "ready" else { throw CommandFailure("the node is \(node.status.state)") }
            return node
        }
        if try await manager.nodes().count > 1 { try await testPorts(of: node, isNew: isNew) }
        func edit(_ spec: inout NodeSpec) {
            spec.labels[Server.addressLabel] = server.address
            if wantsManager { spec.role = "manager" }
            if isNew, spec.availability == "pause" { spec.availability = "active" }
        }
        var spec: NodeSpec = node.spec
        edit(&spec)
        if spec != node.spec { try await manager.editNode(node) { edit(&$0) } }
        let hostname: String = node.description.hostname ?? node.id
        if spec.role == "manager" { try await finishManager(node.id, hostname: hostname) }
        if isNew { try await server.set(.adding, to: nil) }
        server.report("ready as the \(spec.role) \(hostname)")
        guard spec.availability != "active" else { return }
        invocation.console.complain("Warning: it gets no tasks, because its availability is \(spec.availability).")
    }

    private func testPorts(of node: Node, isNew: Bool) async throws {
        server.report("testing the ports in both directions")
        let query: Query = ["node": node.id, "role": wantsManager ? "manager" : node.spec.role]
        let report: DoctorReport = try await manager.get("/swarmd/doctor/cluster", query)
        let findings: [Finding] = report.findings.filter { $0.status != .ok }
        // A path that could not be probed is only a note, but is not known to work either.
        // A silent node is known by the ID in the remedy, because a former node may have the same name.
        func isBlocking(_ finding: Finding) -> Bool {
            [.paths, .mtu].contains(finding.check)
                || finding.check == .nodes && finding.remedy?.contains(node.id) == true
        }
        warn(about: findings.filter { !isBlocking($0) })
        let consequence: String = isNew ? ", so it stays a paused worker" : ""
        try refuse(findings.filter(isBlocking), "traffic between it and other nodes is blocked" + consequence)
    }

    private func finishManager(_ id: ObjectID, hostname: String) async throws {
        let count: Int = try await wait.retry {
            let managers: [Node] = try await server.client.nodes().filter { $0.managerStatus != nil }
            guard managers.contains(where: { $0.id == id && $0.managerStatus?.reachability == "reachable" }) else {
                throw CommandFailure("the node is not a reachable manager yet")
            }
            return managers.count
        }
        try FleetContexts(invocation).save(server, hostname: hostname, selects: swarm == nil)
        if let missing = try await server.inspect(for: package).missingManagerPrograms {
            invocation.console.complain("Warning: builds or the edge need `apt install \(missing)` on \(hostname).")
        }
        if count == 2 { invocation.console.complain("Warning: two managers tolerate no failure. Add a third.") }
    }

    private func refuse(_ findings: [Finding], _ summary: String) throws {
        guard !findings.isEmpty, !invocation.isOn("skip-checks") else { return warn(about: findings) }
        throw CommandFailure(([summary + ":"] + findings.map { "  " + $0.line }).joined(separator: "\n"))
    }

    private func warn(about findings: [Finding]) {
        for finding in findings { invocation.console.complain("Warning: " + finding.line) }
    }
}

extension Finding {
    var line: String { (message + (remedy.map { ". Remedy: \($0)" } ?? "")).printable }
}
