import Foundation
import Glibc
import LinuxNetwork
import NIOCore
import NIOPosix
import NameService
import SwarmCore
import Testing

@testable import DNSServer

/// A directory with a file that stands in for the host's resolv.conf.
final class TemporaryResolverFile: Sendable {
    let directory = NSTemporaryDirectory() + "resolver-\(UUID().uuidString)"
    var path: String { directory + "/resolv.conf" }

    init(_ text: String?) throws {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try text?.write(toFile: path, atomically: false, encoding: .utf8)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }
}

/// A UDP server on port 53 of every address in one namespace. It gives every name `count` addresses.
private final class NamespaceServer: ChannelInboundHandler, Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    private let mark: UInt8
    private let count: UInt8

    private init(mark: UInt8, count: UInt8) { (self.mark, self.count) = (mark, count) }

    /// With a `count` of 0 the server sets the TC bit, and nothing listens on TCP.
    static func start(in namespace: String, mark: UInt8, count: UInt8 = 1) async throws -> any Channel {
        let descriptor = try openInNetworkNamespace("/run/netns/" + namespace) { () throws(SwarmError) -> Int32 in
            let descriptor = socket(AF_INET6, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            guard let wildcard = try? SocketAddress(ipAddress: "::", port: 53),
                wildcard.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0
            else { throw SwarmError(.unavailable, "failed to bind the test's DNS server") }
            return descriptor
        }
        return try await DatagramBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .channelInitializer { $0.pipeline.addHandler(NamespaceServer(mark: mark, count: count)) }
            .withBoundSocket(descriptor).get()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        let query = Array(envelope.data.readableBytesView)
        guard let end = query.dropFirst(12).firstIndex(of: 0) else { return }
        var reply = Array(query[..<(end + 5)])
        (reply[2], reply[3], reply[7], reply[11]) = (count == 0 ? 0x83 : 0x81, 0x80, count, 0)
        for number in 0..<count { reply += [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 198, 18, number, mark] }
        let response = AddressedEnvelope(remoteAddress: envelope.remoteAddress, data: ByteBuffer(bytes: reply))
        context.channel.writeAndFlush(response, promise: nil)
    }
}

@Suite(.enabled(if: getuid() == 0, "needs root"), .serialized) struct ForwardingTests {
    /// Creates two namespaces with only loopback, and a name server whose container IDs are their names.
    private func withContainers(
        _ file: TemporaryResolverFile, port: Int = 53, queries: Int = 128,
        _ body: (NameServer, String, String) async throws -> Void
    ) async throws {
        let names = (0..<2).map { _ in "dns\(getpid())\(UInt32.random(in: 0 ... .max))" }
        for name in names { _ = shell("ip netns add \(name); nsenter --net=/run/netns/\(name) ip link set lo up") }
        defer { for name in names { _ = shell("ip netns del \(name)") } }
        let server = try NameServer(
            host: HostResolverFile(path: file.path), upstreamPort: UInt16(port), forwardedQueries: queries)
        try await body(server, names[0], names[1])
        await server.shutdown()
        withExtendedLifetime(file) {}
    }

    private func dig(_ namespace: String, _ arguments: String) -> String {
        shell("nsenter --net=/run/netns/\(namespace) dig +time=3 +tries=1 \(arguments) @127.0.0.11")
    }

    private static let isolated = ResolverScope(networks: [], forwardsUpstream: false)

    @Test func `each container's own server is queried in its namespace and cached separately`() async throws {
        try await withContainers(TemporaryResolverFile(nil)) { server, first, second in
            let upstreams = [
                try await NamespaceServer.start(in: first, mark: 1),
                try await NamespaceServer.start(in: second, mark: 2),
            ]
            let own = ["127.0.0.11", "127.0.0.1"]
            try await server.attach(
                [first: Self.isolated, second: Self.isolated], upstreams: [first: own, second: own])
            #expect(dig(first, "+short app.test") == "198.18.0.1")
            #expect(dig(second, "+short app.test") == "198.18.0.2")
            #expect(server.counters.forwarded == 2)
            for upstream in upstreams { try await upstream.close() }
        }
    }

    @Test func `IPv4, IPv6 and link-local servers can be mixed, and responses can be large`() async throws {
        try await withContainers(TemporaryResolverFile(nil)) { server, first, _ in
            _ = shell("nsenter --net=/run/netns/\(first) ip address add fe80::53/64 dev lo nodad")
            let upstream = try await NamespaceServer.start(in: first, mark: 1, count: 200)
            // The namespace has no route to the first server of each list.
            for own in [["192.0.2.1", "::1"], ["2001:db8::1", "127.0.0.1"], ["fe80::1%absent", "fe80::53%lo"]] {
                try await server.attach([first: Self.isolated], upstreams: [first: own])
                #expect(dig(first, "+short +bufsize=4096 +ignore a.test").split(separator: "\n").count == 200)
                #expect(dig(first, "+bufsize=1232 +ignore a.test").contains("flags: qr tc"))
                #expect(dig(first, "+short +tcp a.test").split(separator: "\n").count == 200)
            }
            try await upstream.close()
        }
    }

    @Test func `a closed UDP or TCP port fails the query without a timeout`() async throws {
        try await withContainers(TemporaryResolverFile(nil)) { server, first, second in
            let truncating = try await NamespaceServer.start(in: second, mark: 1, count: 0)
            try await server.attach(
                [first: Self.isolated, second: Self.isolated], upstreams: [first: ["::1"], second: ["127.0.0.1"]])
            #expect(dig(first, "a.test").contains("SERVFAIL"))
            #expect(dig(second, "a.test").contains("SERVFAIL"))
            try await truncating.close()
        }
    }

    @Test(arguments: [(nil, nil), ("shop", "shop"), ("shop", "blog")] as [(String?, String?)])
    func `one container's unanswered queries leave another its share`(one: String?, other: String?) async throws {
        let upstream = try await Upstream()
        let file = try TemporaryResolverFile("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
        try await withContainers(file, port: upstream.port, queries: 2) { server, first, second in
            var (flooding, quiet) = (ResolverScope(networks: []), ResolverScope(networks: []))
            (flooding.stack, quiet.stack) = (one, other)
            try await server.attach([first: flooding, second: quiet], upstreams: [:])
            _ = dig(first, "+time=1 silent.test")
            #expect(dig(first, "absent.test").contains("REFUSED"))
            #expect(dig(second, "+short a.test") == "192.0.2.1")
            #expect(dig(second, "absent.test").contains("NXDOMAIN"))
        }
        try await upstream.stop()
    }

    @Test func `a running container follows the host's file, also if its only own server is this one`() async throws {
        let upstream = try await Upstream()
        let file = try TemporaryResolverFile("nameserver 127.0.0.2\n")
        try await withContainers(file, port: upstream.port) { server, first, _ in
            try await server.attach([first: ResolverScope(networks: [])], upstreams: [first: ["127.0.0.11"]])
            #expect(dig(first, "a.test").contains("SERVFAIL"))
            try "nameserver 127.0.0.2\nnameserver 127.0.0.1\n".write(
                toFile: file.path, atomically: true, encoding: .utf8)
            let deadline = ContinuousClock.now + .seconds(10)
            while dig(first, "+short a.test").isEmpty, ContinuousClock.now < deadline {}
            #expect(dig(first, "+short a.test") == "192.0.2.1")
        }
        try await upstream.stop()
    }
}

@Suite struct UpstreamConfigurationTests {
    @Test func `every kind of change to the host's file is noticed`() throws {
        let file = try TemporaryResolverFile(nil)
        let host = HostResolverFile(path: file.path)
        #expect(host.read().nameservers == ["127.0.0.1"])
        let steps = [
            "echo nameserver 192.0.2.1 >resolv.conf",
            "echo nameserver 192.0.2.2 >resolv.conf",
            "echo nameserver 192.0.2.3 >new; mv new resolv.conf",
            "echo nameserver 192.0.2.4 >stub; ln -sf stub resolv.conf",
            "echo nameserver 192.0.2.5 >new; mv new stub",
        ]
        for (index, step) in steps.enumerated() {
            _ = shell("cd \(file.directory) && { \(step); }")
            #expect(host.read().nameservers == ["192.0.2.\(index + 1)"])
        }
        // The first half of a rewrite in place.
        _ = shell(": >\(file.path)")
        #expect(host.read().nameservers == ["192.0.2.5"])
    }

    @Test(arguments: [true, false])
    func `only a remote IPv6 server of a container with egress is queried from the host`(hasEgress: Bool) {
        let addresses = ["192.0.2.1", "::ffff:127.0.0.11", "::ffff:7f00:1", "0::1", "2001:db8::1", "fe80::1%eth0"]
        let own = ContainerUpstreams(containerID: "c", addresses: addresses, namespace: "own", hasEgress: hasEgress)
        let remote = hasEgress ? nil : "own"
        #expect(own?.servers.map(\.namespace) == ["own", "own", "own", remote, remote])
    }

    @Test func `a container's own options replace the host's`() {
        let host = ResolverConfiguration(nameservers: ["192.0.2.1"], options: ["rotate"])
        func options(_ own: [String]) -> ForwardingOptions {
            UpstreamRoute(ScopeBox.View(containerID: "c", scope: ResolverScope(networks: [], options: own)), host: host)
                .options
        }
        #expect(options([]) == ForwardingOptions(["rotate"]))
        #expect(options(["timeout:1"]) == ForwardingOptions(["timeout:1"]))
    }
}
