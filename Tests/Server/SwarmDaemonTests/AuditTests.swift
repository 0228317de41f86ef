import ClusterSecurity
import EngineHTTP
import Events
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing
import Transport

@testable import SwarmDaemon

@NodeLoop
struct AuditTests {
    private typealias Host = MemoryCluster.Host

    private func records(on node: LocalNode) async -> [AuditRecord] {
        let writer = node.audit.writer
        let parts = await writer.parts(after: AuditJournal.Cursor()).parts
        var (reader, lines) = (AuditReader(parts, AuditQuery(), decode: AuditWriter.decode), [UInt8]())
        while let part = reader.nextPart { lines += reader.receive(await writer.read(part)) }
        return lines.split(separator: UInt8(ascii: "\n")).compactMap(AuditWriter.decode)
    }

    /// Lets the nodes write and replicate until each of `readers` has exactly one record with each name.
    private func expect(_ names: [String], on readers: [Host], among running: [Host], _ cluster: MemoryCluster)
        async throws
    {
        let nodes = running.map(\.node)
        let jobs = nodes.map { node in Task { await node.audit.run() } }
        let deadline = cluster.clock.now() + .seconds(1200)
        for host in readers {
            var found: [String] = []
            while found != names.sorted(), cluster.clock.now() < deadline {
                _ = await cluster.clock.sleep(for: .milliseconds(500))
                found = await records(on: host.node).map(\.object.name).filter(names.contains).sorted()
            }
            #expect(found == names.sorted(), "on \(host.address)")
        }
        for job in jobs { job.cancel() }
        for job in jobs { await job.value }
        try await cluster.eventually("the reports end") { !nodes.contains { $0.audit.replication.isReporting } }
    }

    private func addRefusal(of name: String, on host: Host, _ cluster: MemoryCluster) {
        var record = AuditRecord("volume.remove", .refused, at: cluster.clock.timestamp())
        record.object.name = name
        host.node.audit.add(record)
    }

    @Test func `records survive the leader, need no quorum, and fill a manager that lost its files`() async throws {
        try await MemoryCluster.with(managers: 3, workers: 1) { cluster in
            let hosts = cluster.hosts
            // A busy machine may have caused an election.
            try await cluster.eventually("a leader") { hosts.contains { $0.node.driver.machine?.isLeader == true } }
            let leader = try #require(hosts.first { $0.node.driver.machine?.isLeader == true })
            let others = hosts.prefix(3).filter { $0 !== leader }
            _ = try await leader.node.driver.write {
                .request(ticket: $0, .createConfig(ConfigSpec(name: "last", data: "eA==")), freshTokens: nil)
            }
            await leader.stop()
            try await expect(["last", "node4"], on: others, among: others, cluster)

            await others[1].stop()
            addRefusal(of: "on-worker", on: hosts[3], cluster)
            try await expect(["on-worker"], on: [others[0]], among: [others[0], hosts[3]], cluster)

            try? FileManager.default.removeItem(atPath: others[1].node.context.configuration.dataDirectory + "/audit")
            try await others[1].start()
            try await leader.start()
            let returned = [leader, others[1]]
            try await expect(["last", "node4", "on-worker"], on: returned, among: returned, cluster)
        }
    }

    @Test func `a worker can neither read the log nor write another node's records`() async throws {
        try await MemoryCluster.with(managers: 1, workers: 1) { cluster in
            let (manager, worker) = (cluster.hosts[0], try #require(cluster.hosts[1].identity?.principal))
            let managerID = try #require(manager.identity?.principal.nodeID)
            var lines: [UInt8] = []
            for stream in ["raft.0", managerID + ".local", worker.nodeID + ".local"] {
                var record = AuditRecord("service.remove", .ok, at: cluster.clock.timestamp() + .seconds(86_400))
                (record.position, record.node) = (AuditPosition(stream: stream, sequence: 999), "node1")
                AuditLine.append(record, to: &lines)
            }
            let report = try AuditReplication.reportCall.encode(.init(lines: String(decoding: lines, as: UTF8.self)))
            _ = try await manager.node.calls.run(report, from: CallOrigin(principal: worker, address: ""))
            let kept = await records(on: manager.node).filter { $0.action == "service.remove" }
            #expect(kept.map(\.node) == ["node2"] && kept.allSatisfy { $0.time <= cluster.clock.timestamp() })
        }
    }

    @Test func `joins are recorded, and a new swarm does not get the old one's records`() async throws {
        try await MemoryCluster.with(managers: 1, spare: 1) { cluster in
            let (first, token) = (cluster.hosts[0], try #require(try await cluster.object.joinTokens?.worker))
            let wrong = token.dropLast() + (token.hasSuffix("0") ? "1" : "0")
            await #expect(throws: SwarmError.self) { try await cluster.join(cluster.hosts[1], token: String(wrong)) }
            try await cluster.join(cluster.hosts[1], token: token)
            let joins = await records(on: first.node).filter { $0.action == "node.join" }
            #expect(Set(joins.map { "\($0.actor) \($0.result)" }) == ["anonymous refused", "join-token:worker ok"])
            #expect(joins.allSatisfy { $0.client.hasPrefix(cluster.hosts[1].address) && !$0.reason.contains(wrong) })
            try await first.node.lifecycle.leave(force: true)
            #expect(await records(on: first.node).count == joins.count)
            _ = try await first.node.lifecycle.initialize(
                SwarmInitialization(listenAddress: "0.0.0.0:2377", advertiseAddress: first.address))
            #expect(await records(on: first.node).isEmpty)
            let previous = first.node.context.configuration.dataDirectory + "/audit.previous/changes-00000001.jsonl"
            #expect(FileManager.default.fileExists(atPath: previous))
        }
    }

    @Test func `each request that counts gets one record, without what it sent`() async throws {
        try await DaemonRouter.with { api, _ in
            func send(_ method: HTTPMethod, _ path: String, _ body: String = "", as role: Role = .admin) async {
                let router = await APIServer.router(api) { identity, _ in Principal(identity, role: role) }
                let (parts, input) = AsyncStream<ByteBuffer>.makeStream()
                input.yield(ByteBuffer(string: body))
                input.finish()
                _ = await router.respond(
                    to: HTTPRequestHead(version: .http1_1, method: method, uri: path),
                    body: RequestBody { await parts.first { _ in true } }, from: .unix(uid: 7, gid: 7, pid: 1))
            }
            let secret = #"{"Name":"key","Data":"aHVudGVyMg==","Labels":{"com.docker.stack.namespace":"shop"}}"#
            await send(.POST, "/secrets/create", secret)
            await send(.POST, "/secrets/create", secret)
            await send(.DELETE, "/secrets/key", as: .viewer)
            await send(.GET, "/secrets")
            await send(.GET, "/secrets/absent")
            await send(.GET, "/swarm/unlockkey")
            await send(.GET, "/swarmd/audit", as: .operator)
            let found = await records(on: api.node)
            let summaries = found.map { "\($0.action) \($0.object.stack)/\($0.object.name) \($0.result) \($0.status)" }
            #expect(
                summaries.sorted() == [
                    "audit.read / refused 403", "secret.create shop/key failed 409", "secret.create shop/key ok 0",
                    "secret.remove shop/key refused 403", "swarm.unlock-key / ok 0",
                ])
            #expect(found.allSatisfy { $0.actor == "user:7" && $0.node == "node1" })
            #expect(found.allSatisfy { $0.reason.isEmpty == ($0.result != .refused) })
            #expect(!"\(found)".contains("aHVudGVyMg"))
        }
    }
}
