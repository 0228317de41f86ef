import ClusterSecurity
import Glibc
import HostSystem
import Logging
import SwarmCore
import SwarmNode
import Testing
import Transport

/// A node that listens for peers and for bulk connections on one port.
private struct BulkNode {
    let bulk: BulkTransport
    let peers: PeerTransport
    let route: PeerRoute

    init(
        _ identity: NodeIdentity, _ change: (inout BulkTransport.Configuration) -> Void = { _ in },
        serve: @escaping BulkTransport.Serve = { _ in }
    ) async throws {
        var (configuration, ports) = (BulkTransport.Configuration(), PeerTransport.Configuration())
        change(&configuration)
        (ports.listenHost, ports.listenPort) = ("127.0.0.1", 0)
        let logger = Logger(label: "test") { _ in RecordingLog(lines: Record<String>()) }
        bulk = BulkTransport(
            configuration: configuration, identity: identity, logger: logger, now: { testTime }, serve: serve)
        peers = PeerTransport(
            configuration: ports, identity: identity, logger: logger, now: { testTime }, bulk: bulk,
            receive: { _, _ in }, answer: { call, _, _ in .success(call.body) })
        route = PeerRoute(nodeID: identity.principal.nodeID, addresses: ["127.0.0.1:\(try await peers.start())"])
    }

    func shutdown() async {
        bulk.shutdown()
        await peers.shutdown()
    }
}

private func blocking<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    let thread = BlockingThread()
    defer { withExtendedLifetime(thread) {} }
    return await Task.detached(executorPreference: thread) { body() }.value
}

private func failure(of body: () async throws -> Void) async -> SwarmError? {
    do { try await body() } catch { return error as? SwarmError }
    return nil
}

extension BulkConnection {
    /// Writes blocks that are filled with their number.
    fileprivate func write(blocks: Int, didWrite: @escaping @Sendable () -> Void = {}) async {
        await blocking {
            for number in 0..<blocks {
                let block = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 1 << 16)
                guard Glibc.send(self.descriptor, block, block.count, Int32(MSG_NOSIGNAL)) == block.count else {
                    return
                }
                didWrite()
            }
        }
    }

    /// The number of intact blocks before the end of the stream.
    fileprivate func readBlocks(upTo limit: Int = .max) async -> Int {
        await blocking {
            var (block, number) = ([UInt8](repeating: 0, count: 1 << 16), 0)
            while number < limit, recv(self.descriptor, &block, 1 << 16, Int32(MSG_WAITALL)) == 1 << 16,
                memcmp(block, [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 1 << 16), 1 << 16) == 0
            { number += 1 }
            return number
        }
    }
}

@Suite(.timeLimit(.minutes(2))) struct BulkTests {
    let cluster: TestCluster

    init() throws { cluster = try TestCluster() }

    @Test func `messages and streams pass both ways, and the port still serves peers`() async throws {
        let source = try await BulkNode(cluster.identity(worker("a"))) { _ in
        } serve: { connection throws(SwarmError) in
            connection.send(Array(connection.peer.nodeID.utf8) + (try await connection.receive() ?? []))
            await connection.write(blocks: await connection.readBlocks(upTo: 200))
        }
        let target = try await BulkNode(cluster.identity(worker("b")))
        let connection = try await target.bulk.open(to: source.route)
        connection.send([1])
        #expect(try await connection.receive() == Array(worker("b").nodeID.utf8) + [1])
        #expect(try await target.peers.call(PeerCall(name: "echo", body: [2]), to: source.route) == [2])
        await connection.write(blocks: 200)
        #expect(await connection.readBlocks() == 200)
        #expect(try await connection.receive() == nil)
        for node in [source, target] { await node.shutdown() }
    }

    @Test func `the listener's error arrives after its stream`() async throws {
        let source = try await BulkNode(cluster.identity(worker("a"))) { _ in
        } serve: { connection throws(SwarmError) in
            await connection.write(blocks: 16)
            throw SwarmError(.notFound, "no such volume")
        }
        let target = try await BulkNode(cluster.identity(worker("b")))
        let connection = try await target.bulk.open(to: source.route)
        let error = await failure { _ = try await connection.receive() }
        #expect(error?.code == .notFound && error?.message == "no such volume")
        #expect(await connection.readBlocks() == 16)
        for node in [source, target] { await node.shutdown() }
    }

    @Test func `a writer waits for its reader, for longer than the limit on silence`() async throws {
        let (written, start) = (Record<Int>(), ContinuousClock.now)
        let source = try await BulkNode(cluster.identity(worker("a"))) {
            $0.silenceMax = .seconds(3)
        } serve: { connection in
            connection.reportWork()
            await connection.write(blocks: 500) { written.append(0) }
        }
        let target = try await BulkNode(cluster.identity(worker("b")), { $0.silenceMax = .seconds(3) })
        let connection = try await target.bulk.open(to: source.route)
        #expect(await !written.wait(.seconds(4)) { $0.count > 100 })
        #expect(await connection.readBlocks() == 500)
        #expect(try await connection.receive() == nil)
        #expect(connection.lastPeerWork ?? start > start)
        for node in [source, target] { await node.shutdown() }
    }

    @Test func `silence ends the connection, and cancels the listener's work`() async throws {
        let events = Record<String>()
        // Its heartbeats are too rare for the target.
        let source = try await BulkNode(cluster.identity(worker("a"))) {
            $0.silenceMax = .seconds(600)
        } serve: { _ in
            try? await Task.sleep(for: .seconds(60))
            events.append("cancelled")
        }
        let target = try await BulkNode(cluster.identity(worker("b")), { $0.silenceMax = .milliseconds(300) })
        let connection = try await target.bulk.open(to: source.route)
        #expect(await failure { _ = try await connection.receive() }?.code == .unavailable)
        #expect(await connection.readBlocks() == 0)
        #expect(await events.wait { $0 == ["cancelled"] })
        for node in [source, target] { await node.shutdown() }
    }

    @Test func `only the expected node of the swarm is connected`() async throws {
        let (served, other) = (Record<String>(), try TestCluster())
        let source = try await BulkNode(cluster.identity(worker("a")), serve: { served.append($0.peer.nodeID) })
        let target = try await BulkNode(cluster.identity(worker("b")))
        let wrong = PeerRoute(nodeID: worker("c").nodeID, addresses: source.route.addresses)
        let stranger = try await BulkNode(other.identity(worker("d"), trusting: cluster.authority))
        #expect(
            await failure { _ = try await stranger.bulk.open(to: source.route).receive() }?.code == .unauthenticated)
        #expect(served.all.isEmpty)
        #expect(await failure { _ = try await target.bulk.open(to: wrong) }?.code == .unavailable)
        #expect(await failure { _ = try await target.bulk.open(to: stranger.route) }?.code == .unavailable)
        for node in [source, target, stranger] { await node.shutdown() }
    }

    @Test func `connections are limited, and a closed one makes room`() async throws {
        let source = try await BulkNode(cluster.identity(worker("a"))) {
            $0.connectionsMax = 1
        } serve: { connection throws(SwarmError) in
            connection.send([1])
            _ = try await connection.receive()
        }
        let target = try await BulkNode(cluster.identity(worker("b")))
        let first = try await target.bulk.open(to: source.route)
        #expect(try await first.receive() == [1])
        #expect(await failure { _ = try await target.bulk.open(to: source.route).receive() }?.code == .unavailable)
        first.close()
        #expect(await eventually { (try? await target.bulk.open(to: source.route).receive()) == [1] })
        for node in [source, target] { await node.shutdown() }
    }

    @Test func `a node without bulk connections refuses them, and keeps working`() async throws {
        let old = try await TestNode(cluster.identity(worker("a"))).start()
        let target = try await BulkNode(cluster.identity(worker("b")))
        #expect(await failure { _ = try await target.bulk.open(to: old.route) }?.code == .unavailable)
        #expect(try await target.peers.call(PeerCall(name: "echo", body: [2]), to: old.route) == [2])
        await old.transport.shutdown()
        await target.shutdown()
    }
}
