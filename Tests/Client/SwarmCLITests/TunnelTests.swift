import FoundationEssentials
import SwarmCLI
import SwarmClient
import SwarmCore
import SwarmModel
import Testing

@Suite struct TunnelTests {
    private func network(_ name: String) throws -> NetworkSummary {
        let text: String = """
            {"Id": "n1", "Name": "\(name)", "Driver": "\(name == "bridge" ? name : "overlay")",
             "Ingress": \(name == "ingress"), "IPAM": {"Config": [{"Subnet": "10.0.1.0/24"}, {"Subnet": "fd00::/64"}]}}
            """
        return try JSONDecoder().decode(NetworkSummary.self, from: Data(text.utf8))
    }

    /// Node 1 is down, and node 5 is the manager.
    private func plan(_ settings: String = "", name: String = "laptop", on names: [String] = ["shop"]) throws
        -> TunnelPlan
    {
        var flags: ParsedFlags = ParsedFlags()
        for setting in settings.split(separator: " ") {
            let parts: [Substring] = setting.split(separator: "=")
            flags.set(String(parts[0]), String(parts[1]))
        }
        var nodes: [Node] = (1...5).map { (number: Int) -> Node in
            Node(
                id: "n\(number)", spec: NodeSpec(), description: NodeDescription(hostname: "n\(number)"),
                status: NodeStatus(state: number == 1 ? "down" : "ready", addr: "192.0.2.\(number)"))
        }
        nodes[4].managerStatus = ManagerStatus()
        let taken: [IPv4Subnet] = ["198.19.0.0/30"].compactMap { IPv4Subnet($0) }
        return try TunnelPlan(name: name, flags: flags, networks: names.map(network), nodes: nodes, taken: taken)
    }

    @Test func `a file with one endpoint runs no command`() throws {
        let file: String = try plan("endpoint=vpn.example.com").file(privateKey: "mine", swarmKey: "theirs", port: 7)
        let expected: String = """
            [Interface]
            PrivateKey = mine
            Address = 198.19.0.6/32
            MTU = 1280
            DNS = 198.19.0.5, shop

            [Peer]
            PublicKey = theirs
            Endpoint = vpn.example.com:7
            AllowedIPs = 198.19.0.5/32, 10.0.1.0/24
            PersistentKeepalive = 25

            """
        #expect(file == expected)
    }

    @Test func `the endpoints are three ready nodes, managers first`() throws {
        let file: String = try plan().file(privateKey: nil, swarmKey: "k", port: 7)
        #expect(file.contains("'192.0.2.5:7' '192.0.2.2:7' '192.0.2.3:7';"))
        #expect(try plan("endpoint=2001:db8::1").endpoints == ["[2001:db8::1]"])
    }

    @Test(arguments: ["123", "a, 192.0.2.9", "a\\nPostUp = true"])
    func `an odd name of a network stays out of the file`(name: String) throws {
        let file: String = try plan(on: [name]).file(privateKey: nil, swarmKey: "k", port: 7)
        #expect(file.contains("\nDNS = 198.19.0.5\n"))
    }

    @Test func `the service gets the addresses, the port and the allow list`() throws {
        let spec: ServiceSpec = try plan("subnet=172.16.9.0/24 port=51000 allow-from=none")
            .spec(image: "image", machineKey: "key", secretID: "s1")
        let words: [String] = ["run", "key", "172.16.9.1", "172.16.9.2", "10.0.1.0/24"]
        #expect(spec.taskTemplate.containerSpec?.args == words)
        #expect(spec.endpointSpec?.ports?.first?.publishedPort == 51000)
        #expect(spec.labels?["com.swarmd.allow.from"] == "none")
    }

    @Test(arguments: [("", "none"), ("allow-from=db:80", "db:80")])
    func `the machine admits only the tasks that are named`(settings: String, list: String) throws {
        let spec: ServiceSpec = try plan(settings).spec(image: "image", machineKey: "key", secretID: "s1")
        #expect(spec.labels?["com.swarmd.allow.from"] == list)
    }

    @Test func `the task sends keepalives only to a machine that can turn to another node`() throws {
        for (settings, expected) in [("", true), ("endpoint=vpn.example.com", false)] {
            let spec: ServiceSpec = try plan(settings).spec(image: "image", machineKey: "key", secretID: "s1")
            let variables: [String] = spec.taskTemplate.containerSpec?.env ?? []
            #expect(variables.contains("KEEPALIVE=2") == expected)
        }
    }

    @Test(arguments: [
        "subnet=x", "subnet=172.16.9.0/31", "subnet=172.16.9.1/30", "subnet=10.0.0.0/8", "subnet=192.0.2.0/30",
        "subnet=127.0.0.0/30", "subnet=198.19.0.0/30", "endpoint=10.0.1.9", "endpoint=host:51820", "endpoint=1.2.3",
        "endpoint=a;b", "endpoint=192.0.2.2 endpoint=example.com",
    ])
    func `a bad subnet or endpoint is refused`(settings: String) {
        #expect(throws: CommandFailure.self) { try plan(settings) }
    }

    @Test(arguments: ["", "a.b", "-a", "shop_db", "7", "é", String(repeating: "a", count: 51)])
    func `a bad name is refused`(name: String) {
        #expect(throws: CommandFailure.self) { try plan(name: name) }
    }

    @Test(arguments: [[], ["ingress"], ["bridge"], ["shop", "shop"]] as [[String]])
    func `bad networks are refused`(names: [String]) {
        #expect(throws: CommandFailure.self) { try plan(on: names) }
    }

    @Test func `a public key has 32 bytes that are not all zero`() throws {
        let key: String = Base64.string([UInt8](repeating: 7, count: 32))
        #expect(try TunnelPlan.publicKey(key) == key)
        for text in ["", "AAAB", key + "x", Base64.string([UInt8](repeating: 0, count: 32))] {
            #expect(throws: CommandFailure.self) { try TunnelPlan.publicKey(text) }
        }
    }

    @Test(arguments: ["ready", "down"]) func `only a task's own node can say that it has ended`(state: String) {
        var node: Node = Node(id: "n1")
        node.status.state = state
        let verdicts: [Bool] = [TaskState.starting, .running, .shutdown, .orphaned, nil].map { (last: TaskState?) in
            var task: SwarmTask = SwarmTask(id: "t1")
            (task.nodeID, task.status.state) = ("n1", last ?? .new)
            return TunnelRemoval.mayServe(last == nil ? nil : task, on: node)
        }
        #expect(verdicts == [true, true, false, state == "down", state == "down"])
    }

    @Test func `no answer is not the same as no handshake`() {
        let answers: [String?] = [nil, "error", "none", "12"]
        let texts: [String] = answers.map(TunnelVerbs.handshake)
        #expect(texts == ["unknown", "unknown", "none with this task", "12 seconds ago"])
    }
}
