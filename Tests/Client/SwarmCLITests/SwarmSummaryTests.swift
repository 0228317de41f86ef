import SwarmCLI
import SwarmClient
import SwarmCore
import Testing

@Suite struct SwarmSummaryTests {
    private typealias Answer = Result<JSONValue, SwarmError>

    private static func node(
        _ name: String, _ state: String = "ready", manager: String? = "reachable", version: String = "0.3.0"
    ) -> JSONValue {
        let engine: JSONValue = ["EngineVersion": "28.2.2", "SwarmdVersion": .string(version)]
        var node: JSONValue = [
            "Description": ["Hostname": .string(name), "Engine": engine], "Status": ["State": .string(state)],
        ]
        if let manager { node["ManagerStatus"] = ["Reachability": .string(manager)] }
        return node
    }

    private static func service(_ name: String, _ verdict: String) -> JSONValue {
        ["Spec": ["Name": .string(name)], "ServiceStatus": ["Verdict": ["State": .string(verdict)]]]
    }

    private static func counted(_ name: String, running: Int, mode: String = "Replicated") -> JSONValue {
        let spec: JSONValue = ["Name": .string(name), "Mode": .object([JSONMember(mode, .object([]))])]
        return ["Spec": spec, "ServiceStatus": ["RunningTasks": .integer(running), "DesiredTasks": 2]]
    }

    private static func list(_ elements: JSONValue...) -> Answer { .success(.array(elements)) }

    private static func refusal(_ status: Int, _ message: String) -> Answer {
        .failure(EngineRefusal.error(status: status, body: Array(message.utf8)))
    }

    /// A swarm without a fault, except for `changes`.
    private func summary(_ changes: [String: Answer] = [:]) async -> SwarmSummary {
        let fine: [String: Answer] = [
            "/version": .success(["Platform": ["Name": "swarmd"], "Version": "28.2.2", "SwarmdVersion": "0.3.0"]),
            "/info": .success(["Swarm": ["LocalNodeState": "active", "ControlAvailable": true]]),
            "/nodes": Self.list(Self.node("a"), Self.node("b", manager: nil)),
            "/services": Self.list(Self.service("web", "healthy")), "/swarmd/whoami": .success(["Role": "admin"]),
        ]
        return await SwarmSummary(asking: { path in changes[path] ?? fine[path] ?? Self.refusal(404, "page not found") }
        )
    }

    private func row(_ changes: [String: Answer] = [:]) async -> String {
        let seen: SwarmSummary = await summary(changes)
        return [seen.status.rawValue, seen.version, seen.nodes, seen.quorum, seen.trouble, seen.details]
            .joined(separator: "|")
    }

    @Test func `a swarm without a fault is ok, and mixed versions are only noted`() async {
        #expect(await row() == "ok|0.3.0|2/2|yes (1/1)|0 of 1|")
        let nodes: Answer = Self.list(Self.node("a", version: "0.10.0"), Self.node("b"))
        #expect(await row(["/nodes": nodes]) == "ok|0.3.0|2/2|yes (2/2)|0 of 1|mixed versions: 0.3.0, 0.10.0")
    }

    @Test func `nodes that are down and managers that are unreachable are problems`() async {
        let nodes: Answer = Self.list(
            Self.node("a"), Self.node("b"), Self.node("c", manager: "unreachable"), Self.node("d", "down", manager: nil)
        )
        #expect(
            await row(["/nodes": nodes]) == "problem|0.3.0|3/4|yes (2/3)|0 of 1|nodes down: d; managers unreachable: c")
        #expect(await summary(["/nodes": Self.list(Self.node("a", "unknown"))]).status == .unknown)
    }

    @Test func `a verdict that is unknown or from a later release is never counted as fine`() async {
        let later: JSONValue = Self.service("db", "smouldering")
        let unseen: Answer = Self.list(later, Self.service("web", "unknown"))
        #expect(await row(["/services": unseen]) == "unknown|0.3.0|2/2|yes (1/1)|unknown|services unknown: db, web")
        #expect(await summary(["/services": Self.list(later, Self.service("web", "down"))]).trouble == "1+ of 2")
    }

    @Test func `only five services in trouble are named`() async {
        let many: JSONValue = .array((1...12).map { Self.service("s\($0)", "down") })
        let seen: SwarmSummary = await summary(["/services": .success(many)])
        #expect(seen.trouble == "12 of 12")
        #expect(seen.details.hasSuffix("s5 (down) and 7 more"))
    }

    @Test(arguments: [
        ("active", "unknown", "worker"), ("inactive", "unknown", "no swarm"), ("locked", "problem", "unlock"),
    ])
    func `a node that is no working manager shows only its version`(state: String, status: String, word: String) async {
        let text: String = await row(["/info": .success(["Swarm": ["LocalNodeState": .string(state)]])])
        #expect(text.hasPrefix(status + "|0.3.0|unknown|unknown|unknown|"))
        #expect(text.contains(word))
    }

    @Test(arguments: [500, 503]) func `a swarm without a leader has no quorum`(status: Int) async {
        let refusal: Answer = Self.refusal(status, "rpc error: The swarm does not have a leader.")
        #expect(await row(["/nodes": refusal]).hasPrefix("problem|0.3.0|unknown|no|unknown|the swarm has no leader"))
    }

    @Test func `a failed request keeps the other answers`() async {
        #expect(await row(["/nodes": Self.refusal(403, "no")]).hasPrefix("unknown|0.3.0|unknown|yes|0 of 1|GET /nodes"))
        let late: Answer = .failure(SwarmError(.deadlineExceeded, "late"))
        #expect(await row(["/services": late]) == "unknown|0.3.0|2/2|yes (1/1)|unknown|GET /services: late")
        #expect(await row(["/version": late]) == "unknown|unknown|unknown|unknown|unknown|late")
        #expect(await summary(["/swarmd/whoami": late]).status == .unknown)
    }

    @Test(arguments: ["/version", "/nodes", "/services"]) func `an answer of another form is unknown`(path: String)
        async
    {
        #expect(await summary([path: .success(.object([]))]).status == .unknown)
    }

    @Test func `a stack limit is shown`() async {
        let caller: Answer = .success(["Stacks": ["shop"]])
        #expect(await row(["/swarmd/whoami": caller]) == "limited|0.3.0|2/2|yes (1/1)|0 of 1|sees only the stacks shop")
    }

    @Test func `engines without verdicts are judged by task counts, except for their jobs`() async {
        let docker: Answer = .success(["Version": "20.10.24"])
        let short: Answer = Self.list(Self.counted("web", running: 1), Self.counted("db", running: 2))
        let expected: String =
            "problem|docker 20.10.24|2/2|yes (1/1)|1 of 2|services: web (1/2); judged only by task counts"
        #expect(await row(["/version": docker, "/services": short]) == expected)
        let job: Answer = Self.list(Self.counted("once", running: 0, mode: "ReplicatedJob"))
        #expect(await summary(["/services": job]).status == .unknown)
    }

    @Test func `a problem outweighs what is unknown in the exit status`() {
        #expect(SwarmSummary.exitStatus([.ok, .limited]) == 0)
        #expect(SwarmSummary.exitStatus([.unknown, .problem, .ok]) == 1)
        #expect(SwarmSummary.exitStatus([.ok, .unknown]) == 2)
    }

    @Test func `rows that are printed one by one line up`() async throws {
        let seen: SwarmSummary = await summary()
        let table: SummaryListing = try SummaryListing(
            names: ["eu", "production"], format: "table {{.Name}}\t{{.Status}}")
        let text: String = try table.header + table.text("eu", seen) + table.text("production", seen)
        #expect(text == "NAME         STATUS\neu           ok\nproduction   ok\n")
        let plain: SummaryListing = try SummaryListing(names: ["eu"], format: "{{.Nodes}}")
        #expect(try plain.header + plain.text("eu", seen) == "2/2\n")
    }

    @Test(arguments: ["table", "json", "{{.Details}}", "table {{.Version}}"])
    func `control characters in an answer are escaped`(format: String) async throws {
        let seen: SwarmSummary = await summary([
            "/version": .success(["Version": "1\u{1b}[2J\n"]), "/nodes": Self.refusal(500, "a\nb\u{1b}[2J"),
        ])
        let text: String = try SummaryListing(names: ["eu"], format: format).text("eu", seen)
        #expect(Array(text.utf8).filter { $0 < 0x20 } == [0x0a])
        #expect(text.contains("\\u001b[2J"))
    }
}
