import ClusterSecurity
import Dispatching
import LibCrypto
import Membership
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import SwarmCore
import SwarmNode
import SwarmWire
import Testing
import Transport

private let messageFrame: UInt8 = 8

/// Nodes of different releases on loopback.
@Suite(.serialized) struct VersionTests {
    /// Plays a newer release: it sends frames as they are given, and records those that come back.
    private final class NewerPeer: ChannelInboundHandler {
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
                if frame.first == messageFrame { received.append(Array(frame.dropFirst())) }
            }
        }
    }

    @Test(arguments: WireVersion.allCases, WireVersion.allCases)
    func `two nodes use the newest version that both support`(dialer: WireVersion, acceptor: WireVersion) async throws {
        let cluster = try TestCluster()
        let a = try await TestNode(cluster.identity(manager("a"))) { $0.newestVersion = dialer }.start()
        let b = try await TestNode(cluster.identity(manager("b"))) {
            ($0.newestVersion, $0.strangerCalls) = (acceptor, ["echo"])
        }.start()
        let message = try PeerMessage.refused(number: 1).setting(PeerField("trace"), to: "abc")
        let expected = min(dialer, acceptor) == .v1 ? message.withoutFields : message
        for (sender, receiver) in [(a, b), (b, a)] {
            sender.transport.send(message, to: receiver.route)
            #expect(await receiver.received.wait { !$0.isEmpty })
            #expect(receiver.received.all.map(\.message) == [expected])
        }
        let echo = PeerCall(name: "echo", body: [1])
        #expect(try await StrangerClient.call(echo, address: b.address, trust: { _ in }, timeout: .seconds(15)) == [1])
        await a.transport.shutdown()
        await b.transport.shutdown()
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
                        NIOSSLClientHandler(context: tls, serverHostname: nil), NewerPeer(frames, answers))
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

    @Test(arguments: WireVersion.allCases)
    func `gossip works before and after a stream has negotiated its version`(version: WireVersion) async throws {
        let cluster = try TestCluster()
        let ring = KeyRing(purpose: .gossip, primary: .generate(), older: [])
        let a = try await TestMember(cluster.identity(manager("a")), ring: ring).start()
        let b = try await TestMember(cluster.identity(worker("b")), ring: ring, version: version).start()
        let datagram = GossipDatagram(from: a.nodeID, body: .ack(sequence: 1))
        a.transport.perform(.send(datagram, to: b.address))
        #expect(await b.events.wait { $0.count == 1 })
        a.transport.perform(.openExchange(ticket: 1, to: b.address, a.exchange()))
        #expect(await b.events.wait { $0.count == 2 })
        a.transport.perform(.send(datagram, to: b.address))
        #expect(await b.events.wait { $0.count == 3 })
        let received = MembershipEvent.received(datagram, from: a.address)
        #expect(b.events.all == [received, .exchangeRequested(ticket: 1, a.exchange()), received])
        await a.transport.shutdown()
        await b.transport.shutdown()
    }
}
