import Foundation
import LoadBalancer
import Logging
import Overlay
import Reports
import SwarmCore
import Testing

@testable import LinuxNetwork

/// An administrator's rules in `DOCKER-USER`, with real packets and without dockerd.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct UserChainTests {
    private static let ban = "-I DOCKER-USER -s 198.18.0.200 -p tcp -m conntrack --ctorigdstport 8080 -j REJECT"

    /// The migration leaves this on a node that has never looked at its tables.
    private func holdAllTables(of node: TestNode) {
        let tables = FilterTable.allCases.map(\.rawValue).joined(separator: " ")
        shell("printf '%s\\n' \(tables) >\(node.directory)/docker-user-held")
    }

    /// One run of a daemon whose data directory is the node's.
    private func run(on node: TestNode, _ body: (KernelNetwork) async throws -> Void) async throws {
        var configuration = KernelNetwork.Configuration(
            runDirectory: node.directory, hostNamespace: "/run/netns/\(node.name)h")
        configuration.userChainHold = UserChainHold(dataDirectory: node.directory)
        let network = KernelNetwork(configuration: configuration, logger: Logger(label: "test"))
        try await network.start()
        #expect(await network.apply(.example()) == NetworkReport())
        let watcher = Task.detached { await NetworkWatcher.run(network) }
        defer { watcher.cancel() }
        for server in ["b1", "b2"] { try await node.serve(server, port: 80) }
        try await body(network)
        await network.shutdown(removeEverything: false)
    }

    private func answers(_ node: TestNode) -> Bool {
        node.client("curl -s -m 3 http://198.18.0.11:8080/cgi-bin/who").hasPrefix("b")
    }

    private func jumps(_ node: TestNode, _ program: String) -> Int {
        node.host("\(program) -w -S FORWARD").components(separatedBy: "-j DOCKER-USER").count - 1
    }

    @Test(arguments: ["iptables-nft -P FORWARD ACCEPT", "iptables-nft -P FORWARD DROP", "iptables-legacy -S"])
    func `a ban works at once, after a reload, and beside dockerd's jump`(setUp: String) async throws {
        let (node, program) = (TestNode(), String(setUp.prefix { $0 != " " }) + " -w")
        defer { node.stop() }
        _ = node.host(setUp)
        try await run(on: node) { network in
            #expect(answers(node))
            _ = node.host("\(program) \(Self.ban)")
            #expect(!answers(node))
            _ = node.host("\(program) -F FORWARD")
            #expect(await eventually { jumps(node, program) == 1 && !answers(node) })
            // dockerd looks for its jump, deletes it and inserts it again (moby, EnsureJumpRule).
            #expect(node.host("\(program) -C FORWARD -j DOCKER-USER && echo found").hasSuffix("found"))
            _ = node.host("\(program) -I FORWARD -j DOCKER-USER")
            #expect(await eventually { jumps(node, program) == 1 })
            #expect(await network.userChainFindings == [])
            await network.shutdown(removeEverything: true)
            #expect(node.host("\(program) -S DOCKER-USER").contains("REJECT"))
        }
    }

    @Test(arguments: ["iptables-nft", "iptables-legacy"])
    func `after an upgrade, rules stay without effect until the administrator adds the jump`(program: String)
        async throws
    {
        let node = TestNode()
        defer { node.stop() }
        holdAllTables(of: node)
        let load = "sh -c '\(program) -w -N DOCKER-USER; \(program) -w \(Self.ban)'"
        _ = node.host(load)
        try await run(on: node) { _ in #expect(answers(node) && jumps(node, "ip6tables-nft") == 1) }
        // As after a reboot, when the rules come later than the daemon.
        _ = node.host("sh -c '\(program) -w -F; \(program) -w -X'")
        try await run(on: node) { network in
            _ = node.host(load)
            _ = await network.repair()
            #expect(answers(node))
            let findings: [Finding] = await network.userChainFindings
            let remedy: String = try #require(findings.first?.remedy)
            _ = node.host(String(remedy.split(separator: "`")[1]))
            #expect(!answers(node))
            _ = await network.repair()
        }
        _ = node.host("\(program) -w -F FORWARD")
        try await run(on: node) { _ in #expect(!answers(node)) }
    }

    @Test func `held rules are reported, and get their effect for good with the release`() async throws {
        let node = TestNode()
        defer { node.stop() }
        holdAllTables(of: node)
        _ = node.host("sh -c 'iptables-nft -w -N DOCKER-USER; iptables-nft -w \(Self.ban)'")
        try await run(on: node) { network in
            #expect(await network.heldUserChains == ["iptables-nft"] && answers(node))
            await network.releaseUserChains()
            #expect(await !network.holdsUserChains && !answers(node))
        }
        _ = node.host("iptables-nft -w -F FORWARD")
        try await run(on: node) { _ in #expect(!answers(node)) }
    }

    @Test(arguments: [false, true])
    func `a ban of an IPv6 client works`(isDualStack: Bool) async throws {
        try await IPv6Cluster(isDualStack: isDualStack, isOldKernel: false).run { nodes in
            for node in [1, 2] {
                func outcome() -> String { nodes.fromOutside("tcp fd00:198:18::\(node) 8080 10") }
                #expect(await eventually { !outcome().hasSuffix("Error") })
                let ban = "-I DOCKER-USER -s fd00:198:18::200 -p tcp -j REJECT --reject-with tcp-reset"
                #expect(nodes.cluster.host(node, "ip6tables-nft \(ban)") == "")
                #expect(outcome() == "ConnectionRefusedError")
            }
        }
    }
}
