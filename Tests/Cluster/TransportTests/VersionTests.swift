import ClusterSecurity
import Dispatching
import LibCrypto
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import SwarmCore
import SwarmModel
import SwarmNode
import SwarmWire
import Testing
import Transport

private let messageFrame: UInt8 = 8
private let refusalFrame: UInt8 = 3

/// Nodes of different releases on loopback.
@Suite(.serialized) struct VersionTests {
    /// Plays another release: it sends frames as they are given, and records the messages and refusals that come back.
    private final class OtherPeer: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let frames: [(kind: UInt8, body: [UInt8])]
        private let received: Record<[UInt8]>
        private var unread = ByteBuffer()

        init(_ frames: [(kind: UInt8, body: [UInt8])], _ received: Record<[UInt8]>) {
            (self.frames, self.received) = (frames, received)
        }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            guard case .handshakeCompleted = event as? TLSUserEvent else { return }
            var buffer = ByteBuffer()
            for frame in frames {
                buffer.writeInteger(UInt32(1 + frame.body.count))
                buffer.writeBytes([frame.kind] + frame.body)
            }
            context.writeAndFlush(wrapOutboundOut(buffer), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            var bytes = unwrapInboundIn(data)
            unread.writeBuffer(&bytes)
            while let frame = unread.readLengthPrefixedSlice(as: UInt32.self)?.readableBytesView {
                guard frame.first == messageFrame || frame.first == refusalFrame else { continue }
                received.append(Array(frame.dropFirst()))
            }
        }
    }

    @Test func `a node of release 0.1 is told the way forward, and is logged`() async throws {
        let node = try await TestNode(TestCluster().identity(manager("a"))).start()
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = .none
        configuration.applicationProtocols = ["swarm/1"]
        let tls = try NIOSSLContext(configuration: configuration)
        let answers = Record<[UInt8]>()
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: tls, serverHostname: nil), OtherPeer([], answers))
                }
            }
            .connect(host: "127.0.0.1", port: Int(node.port)).get()
        #expect(await answers.wait { !$0.isEmpty })
        let refusal = try ErrorCodec.decode(#require(answers.all.first))
        #expect(refusal.code == .failedPrecondition && refusal.message.hasSuffix(FeatureLevel.wayForward))
        #expect(node.log.all.contains { $0.contains(FeatureLevel.wayForward) })
        try? await channel.close()
        await node.transport.shutdown()
    }

    @Test func `unknown frames and messages are skipped, and an unknown request is refused`() async throws {
        let cluster = try TestCluster()
        let node = try await TestNode(cluster.identity(manager("a"))).start()
        let identity = try cluster.identity(manager("b"))
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = .none
        configuration.applicationProtocols = ["swarm/3", "swarm/2"]
        configuration.certificateChain = try identity.chain.map { .certificate(try .init(bytes: $0.der, format: .der)) }
        configuration.privateKey = .privateKey(
            try .init(bytes: TLSMaterial(identity: identity).privateKeyPEM, format: .pem))
        let tls = try NIOSSLContext(configuration: configuration)
        let longerHello: [UInt8] = [1] + repeatElement(0, count: 16) + [9, 9]
        let frames: [(kind: UInt8, body: [UInt8])] = [
            (1, longerHello), (200, [1, 2, 3]), (messageFrame, [2, 200]),
            (messageFrame, [2, 4, 0, 7, 1, 2, 1, 109, 0, 200]),
            (messageFrame, try PeerMessageCodec.encode(.refused(number: 5))),
        ]
        let answers = Record<[UInt8]>()
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: tls, serverHostname: nil), OtherPeer(frames, answers))
                }
            }
            .connect(host: "127.0.0.1", port: Int(node.port)).get()
        #expect(await node.waitForNumber(5))
        #expect(await answers.wait { !$0.isEmpty })
        let answer = try PeerMessageCodec.decode(#require(answers.all.first))
        #expect(answer == .answer(number: 7, .failure(SwarmError(.unimplemented, ""))))
        #expect(node.transport.statistics.unsupported == 2 && node.transport.statistics.malformed == 0)
        try? await channel.close()
        await node.transport.shutdown()
    }
}
