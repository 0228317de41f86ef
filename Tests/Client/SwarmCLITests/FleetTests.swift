import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

@Suite struct FleetTests {
    private func node(_ name: String, _ role: String = "reachable") -> Node {
        var node = Node(
            id: name, spec: NodeSpec(), description: NodeDescription(hostname: name), status: NodeStatus(state: "ready")
        )
        if role != "worker" {
            node.managerStatus = ManagerStatus(
                leader: role == "leader", reachability: role == "leader" ? "reachable" : role)
        }
        return node
    }

    @Test(arguments: [([], "d c e b a"), (["a"], "a d c e b")] as [([String], String)])
    func `unfinished nodes go first, then followers, the leader and workers`(unfinished: [String], expected: String) {
        var nodes = [node("a", "worker"), node("b", "leader"), node("c"), node("d", "unreachable"), node("e")]
        var order: [String] = []
        while let next = UpgradeOrder.next(of: nodes, unfinished: Set(unfinished)) {
            order.append(next.id)
            nodes.removeAll { $0.id == next.id }
        }
        #expect(order.joined(separator: " ") == expected)
    }

    @Test(arguments: [
        (1, 0, true), (2, 0, true), (2, 1, false), (3, 0, true), (3, 1, false), (4, 1, false), (5, 1, true),
        (5, 2, false),
    ])
    func `a manager restarts only if the quorum can spare it`(count: Int, lost: Int, isAllowed: Bool) {
        let nodes = (0..<count).map { node("m\($0)", $0 < count - lost ? "reachable" : "unreachable") }
        #expect((UpgradeOrder.obstacle(toRestarting: "m0", among: nodes) == nil) == isAllowed)
        #expect(UpgradeOrder.obstacle(toRestarting: "w", among: nodes + [node("w", "worker")]) == nil)
        #expect(UpgradeOrder.obstacle(toRestarting: "m\(count - 1)", among: nodes) == nil)
    }

    @Test func `a node is reached at its label, or else at its address`() {
        var worker = node("w", "worker")
        worker.status.addr = "192.0.2.7"
        #expect(UpgradeOrder.sshAddress(of: worker, user: nil, defaultUser: "admin") == "admin@192.0.2.7")
        worker.spec.labels["com.swarmd.ssh"] = "root@web:2222"
        #expect(UpgradeOrder.sshAddress(of: worker, user: nil, defaultUser: "admin") == "root@web:2222")
        #expect(UpgradeOrder.sshAddress(of: worker, user: "deploy", defaultUser: "admin") == "deploy@web:2222")
    }

    @Test(arguments: [
        ("hostname=a", "no apt"), ("architecture=arm64", "is arm64, but the package is for amd64"),
        ("architecture=amd64", "systemd"), ("architecture=amd64\nsystemd=yes\nunpackaged=yes", "/usr/local/bin"),
        ("architecture=amd64\nsystemd=yes\nnewer=2", "newer"), ("architecture=amd64\nsystemd=yes\nfree=9", "9 MiB"),
    ])
    func `an unsuitable server is refused with the reason`(output: String, reason: String) throws {
        let package = try DebianPackage(path: "p.deb", fields: "swarmd 1 amd64")
        #expect(ServerState(output).obstacle(to: package)?.contains(reason) == true)
        #expect(ServerState("Welcome!\narchitecture=amd64\nsystemd=yes\nfree=9000").obstacle(to: package) == nil)
    }

    @Test(arguments: ["nginx 1 amd64", "swarmd 1';id' amd64", ""])
    func `only a package of swarmd with a plain version is accepted`(fields: String) {
        #expect(throws: SwarmError.self) { try DebianPackage(path: "p.deb", fields: fields) }
    }
}
