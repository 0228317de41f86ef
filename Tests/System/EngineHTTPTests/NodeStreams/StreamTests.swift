import SwarmCore
import Testing

@testable import EngineHTTP

@Suite(.timeLimit(.minutes(3))) struct StreamTests {
    private let network = TestNetwork()

    private static let echo: StreamServer.Handler = { stream in
        while let part = try await stream.receive().part() { try await stream.send(StreamMessage.data(part)) }
    }

    private func roundTrip(_ bytes: [UInt8], over stream: ClientStream) async throws -> [UInt8] {
        let sender = Task { try await stream.send(StreamMessage.data(bytes)) }
        var received: [UInt8] = []
        while received.count < bytes.count, let part = try await stream.receive().part() { received += part }
        _ = try await sender.value
        return received
    }

    @Test func `bytes arrive once and in order although replies are lost`() async throws {
        let (client, _) = network.start(TestNetwork.limits, Self.echo)
        network.set(.losesReplies, for: "relay")
        let stream = try await client.open(to: "node", isUrgent: true)
        let bytes = (0..<40).flatMap { [UInt8](repeating: UInt8($0), count: 30_001) }
        let isSame = try await roundTrip(bytes, over: stream) == bytes
        #expect(isSame)
        try await stream.send([StreamMessage(.end)])
        #expect(try await stream.receive().kind == .end)
    }

    @Test func `a stream moves to another path, and fails when there is none`() async throws {
        let (client, _) = network.start(TestNetwork.limits, Self.echo)
        network.set(.unreachable, for: "node")
        let stream = try await client.open(to: "node", isUrgent: true)
        #expect(try await roundTrip([1], over: stream) == [1])
        network.set(nil, for: "node")
        network.set(.unreachable, for: "relay")
        #expect(try await roundTrip([2], over: stream) == [2])
        network.set(.unreachable, for: "node")
        await #expect(throws: SwarmError(.unavailable, "")) { try await stream.receive() }
    }

    @Test func `an old relay is skipped, and an old node is an error`() async throws {
        let (client, _) = network.start(TestNetwork.limits, Self.echo)
        network.set(.tooOld, for: "relay")
        #expect(try await roundTrip([1], over: client.open(to: "node", isUrgent: true)) == [1])
        network.set(.tooOld, for: "node")
        await #expect(throws: SwarmError(.unimplemented, "")) { try await client.open(to: "node", isUrgent: true) }
        try await eventually("the places are free") { client.count == 0 }
    }

    @Test func `a handler never gets more than a window ahead of its reader`() async throws {
        let (written, part) = (Shared(0), [UInt8](repeating: 0, count: StreamLimits.messageBytes))
        let (client, _) = network.start { stream in
            while true {
                try await stream.send([StreamMessage(.data, part)])
                written.change { $0 += 1 }
            }
        }
        let stream = try await client.open(to: "node", isUrgent: true)
        let window = StreamLimits.windowBytes / StreamLimits.messageBytes
        try await eventually("the window is full") { written.value >= window }
        for read in 0..<200 {
            #expect(written.value <= read + window)
            _ = try await stream.receive()
        }
    }

    @Test func `cancelling a reader ends its call and the handler`() async throws {
        let hasEnded = Shared(false)
        let (client, server) = network.start { stream in
            defer { hasEnded.change { $0 = true } }
            try await Self.echo(stream)
        }
        let stream = try await client.open(to: "node", isUrgent: true)
        let reader = Task { try await stream.receive() }
        reader.cancel()
        await #expect(throws: SwarmError.self) { try await reader.value }
        try await eventually("the node has dropped the stream") { await server.count == 0 && hasEnded.value }
        #expect(client.count == 0)
    }

    @Test func `a node keeps a stream that is in use, and drops it when its manager is silent`() async throws {
        let (client, server) = network.start(TestNetwork.limits, Self.echo)
        let stream = try await client.open(to: "node", isUrgent: true)
        for _ in 0..<2 {
            for _ in 0..<TestNetwork.limits.leaseTicks { await server.tick() }
            #expect(try await roundTrip([1], over: stream) == [1])
        }
        for _ in 0...TestNetwork.limits.leaseTicks { await server.tick() }
        #expect(await server.count == 0)
        await #expect(throws: SwarmError(.notFound, "")) { try await stream.receive() }
    }

    @Test func `one stack's streams leave room for another's`() async throws {
        var limits = TestNetwork.limits
        limits.share = 1
        let (client, _) = network.start(limits, Self.echo)
        let (shop, bank) = (PoolOwner(stack: "shop"), PoolOwner(stack: "bank"))
        let first = try await client.open(to: "node", isUrgent: false, for: shop)
        await #expect(throws: SwarmError(.resourceExhausted, "")) {
            try await client.open(to: "node", isUrgent: false, for: shop)
        }
        try await client.open(to: "node", isUrgent: false, for: bank).close()
        first.close()
        #expect(client.count == 0)
    }

    @Test func `managers and nodes limit their streams, and keep places for urgent ones`() async throws {
        var limits = TestNetwork.limits
        (limits.perManager, limits.reserved, limits.perNode) = (2, 1, 2)
        let (client, server) = network.start(limits, Self.echo)
        let full = SwarmError(.resourceExhausted, "")
        var streams = [try await client.open(to: "node", isUrgent: false)]
        await #expect(throws: full) { try await client.open(to: "node", isUrgent: false) }
        streams.append(try await client.open(to: "node", isUrgent: true))
        await #expect(throws: full) { try await client.open(to: "node", isUrgent: true) }
        let other = StreamClient(network, limits: limits)
        await #expect(throws: full) { try await other.open(to: "node", isUrgent: true) }
        streams.removeAll()
        try await eventually("released streams are closed") { await server.count == 0 && client.count == 0 }
    }
}
