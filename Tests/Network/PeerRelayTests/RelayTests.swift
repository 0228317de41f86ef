import ClusterSecurity
import Glibc
import LibCrypto
import PeerRelay
import SwarmCore
import Testing

/// Both ends of one link on loopback, after the handshake.
private struct Link {
    let near: RelayConnection
    let far: RelayConnection

    init() async throws {
        let time = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
        let key = P256PrivateKey.generate()
        let authority = try CertificateAuthority.create(at: time)
        let node = NodePrincipal(nodeID: "node", role: .manager, clusterID: "cluster")
        let identity = try NodeIdentity(
            key: key, chain: authority.issue(X509Request.forNode(key: key), to: node, at: time),
            trust: TrustBundle(roots: [authority.root], clusterID: "cluster"), storageKeys: [.generate()])
        let chain = identity.chain.map(\.der)
        let tls = try LinkTLS(chain: chain, privateKeyPEM: TLSMaterial(identity: identity).privateKeyPEM)
        let accepted = AsyncStream<RelayConnection>.makeStream()
        let listener = try await RelayListener(
            host: "127.0.0.1", port: 0, tls: { tls }, serve: { accepted.continuation.yield($0) })
        let near = try await RelayConnection.dial(
            "127.0.0.1", port: listener.port, tls: tls, beside: nil, timeout: .seconds(20))
        let first = await accepted.stream.first { _ in true }
        let far = try #require(first)
        await listener.close()
        async let seenByNear = near.handshake(timeout: .seconds(20))
        let seen = try await [far.handshake(timeout: .seconds(20)), seenByNear]
        #expect(seen == [chain, chain])
        (self.near, self.far) = (near, far)
    }

    /// Joins each end to a plain connection, and returns the other ends of those.
    func sockets() async throws -> (client: Socket, server: Socket) {
        let (client, server) = try (Socket.pair(), Socket.pair())
        near.join(try await RelayConnection.adopt(client.other, beside: near))
        far.join(try await RelayConnection.adopt(server.other, beside: far))
        return (client.own, server.own)
    }
}

/// A blocking TCP socket.
private final class Socket {
    let descriptor: Int32

    private init(_ descriptor: Int32) { self.descriptor = descriptor }
    deinit { close(descriptor) }

    static func pair() throws -> (own: Socket, other: Int32) {
        let listener = Socket(socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0))
        let own = Socket(socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0))
        var address = sockaddr_in()
        (address.sin_family, address.sin_addr.s_addr) = (sa_family_t(AF_INET), UInt32(0x7f00_0001).bigEndian)
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isConnected = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener.descriptor, $0, length) == 0 && listen(listener.descriptor, 1) == 0
                    && getsockname(listener.descriptor, $0, &length) == 0 && connect(own.descriptor, $0, length) == 0
            }
        }
        try #require(isConnected)
        return (own, accept(listener.descriptor, nil, nil))
    }

    private func isReady(for event: Int32, within milliseconds: Int32) -> Bool {
        var entry = pollfd(fd: descriptor, events: Int16(event), revents: 0)
        return poll(&entry, 1, milliseconds) == 1
    }

    /// Returns how many bytes were sent before the socket stayed full.
    @discardableResult func write(_ bytes: [UInt8]) -> Int {
        var sent = 0
        while sent < bytes.count, isReady(for: POLLOUT, within: 300) {
            let count = bytes[sent...].withUnsafeBytes {
                send(descriptor, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
            }
            guard count > 0 else { break }
            sent += count
        }
        return sent
    }

    func endOutput() { shutdown(descriptor, Int32(SHUT_WR)) }

    /// `error` is 0 after an orderly end.
    func readToEnd() -> (bytes: [UInt8], error: Int32) {
        var (bytes, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
        while isReady(for: POLLIN, within: 20_000) {
            let count = recv(descriptor, &buffer, buffer.count, 0)
            guard count > 0 else { return (bytes, count == 0 ? 0 : errno) }
            bytes += buffer[..<count]
        }
        return (bytes, ETIMEDOUT)
    }
}

@Suite(.serialized, .timeLimit(.minutes(1))) struct RelayTests {
    @Test func `the response arrives after the client has closed its half`() async throws {
        let link = try await Link()
        let (client, server) = try await link.sockets()
        client.write([1, 0, 0, 0, 0])
        client.endOutput()
        #expect(server.readToEnd() == ([1, 0, 0, 0, 0], 0))
        server.write([2])
        server.endOutput()
        #expect(client.readToEnd() == ([2], 0))
        await link.near.finished()
        await link.far.finished()
    }

    @Test func `a server that does not read stops the client, and loses nothing`() async throws {
        let (client, server) = try await Link().sockets()
        let offered = Array(repeatElement((0..<251).map { UInt8($0) }, count: 1 << 10).joined())
        let limit = 128 << 20
        var sent: [UInt8] = []
        while sent.count < limit {
            let count = client.write(offered)
            sent += offered[..<count]
            if count < offered.count { break }
        }
        #expect(sent.count < limit)
        client.endOutput()
        let (received, error) = server.readToEnd()
        let isIntact = received == sent
        #expect(isIntact && error == 0)
    }

    @Test func `a link that ends early resets both sides`() async throws {
        let link = try await Link()
        let (client, server) = try await link.sockets()
        link.far.close()
        #expect(client.readToEnd().error == ECONNRESET)
        #expect(server.readToEnd().error == ECONNRESET)
    }

    @Test func `bytes that follow a message are relayed`() async throws {
        let link = try await Link()
        let (client, server) = try (Socket.pair(), Socket.pair())
        server.own.write([7])
        server.own.endOutput()
        let task = try await RelayConnection.adopt(server.other, beside: link.far)
        link.far.send("accepted")
        link.far.join(task)
        #expect(try await link.near.receive(String.self, limit: 100, timeout: .seconds(20)) == "accepted")
        link.near.join(try await RelayConnection.adopt(client.other, beside: link.near))
        #expect(client.own.readToEnd() == ([7], 0))
    }

    @Test(arguments: [(4, "exceeds the limit"), (100, "malformed")])
    func `a message that is too long or of another type is refused`(limit: Int, reason: String) async throws {
        let link = try await Link()
        defer { link.near.abort() }
        link.near.send("not a number")
        let error = await #expect(throws: SwarmError.self) {
            try await link.far.receive(Int.self, limit: limit, timeout: .seconds(20))
        }
        #expect(error?.message.contains(reason) == true)
        link.far.abort()
    }
}
