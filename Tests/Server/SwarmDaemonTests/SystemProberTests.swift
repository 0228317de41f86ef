import ContainerdRuntime
import Execution
import NIOCore
import NIOPosix
import SwarmCore
import SwarmModel
import Testing

@testable import SwarmDaemon

/// Probes against servers on loopback.
@Suite(.timeLimit(.minutes(2))) struct SystemProberTests {
    /// Writes a fixed response when a request's head is complete.
    private final class Responder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let response: String?
        private let closes: Bool
        private let events: AsyncStream<String>.Continuation
        private var request: String = ""

        init(_ response: String?, closes: Bool, _ events: AsyncStream<String>.Continuation) {
            (self.response, self.closes, self.events) = (response, closes, events)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            request += String(buffer: unwrapInboundIn(data))
            guard request.hasSuffix("\r\n\r\n") else { return }
            events.yield(request)
            let channel: any Channel = context.channel
            let written: EventLoopFuture<Void> = channel.writeAndFlush(ByteBuffer(string: response ?? ""))
            if closes { written.whenComplete { _ in channel.close(promise: nil) } }
        }

        func channelInactive(context: ChannelHandlerContext) { events.yield("closed") }
    }

    private static let task = ProbeTarget.Location.container(id: "c", namespace: nil, addresses: [])
    private let prober = SystemProber(
        runCheck: { command, _, _ in
            switch command.last?.split(separator: " ").last {
            case "pass": .exited(CommandResult(exitCode: 0, output: "fine"))
            case "fail": .exited(CommandResult(exitCode: 3, output: "cold cache"))
            case "paused": .cannotStart("paused")
            case "slow": .timedOut
            default: .unknown("no containerd")
            }
        }, hostAddresses: { ["127.0.0.2"] })

    /// Passes the server's port, and the requests and closed connections that it sees.
    private func withServer(
        on host: String = "127.0.0.1", _ response: String? = nil, closes: Bool = true,
        _ body: (UInt16, AsyncStream<String>) async throws -> Void
    ) async throws {
        let (events, continuation) = AsyncStream<String>.makeStream()
        let server: any Channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Responder(response, closes: closes, continuation))
                }
            }
            .bind(host: host, port: 0).get()
        defer { server.close(promise: nil) }
        try await body(UInt16(try #require(server.localAddress?.port)), events)
    }

    private static func http(_ port: UInt16) throws -> ProbeCheck {
        .http(try #require(HTTPProbeTarget("\(port)/ready?full=1")))
    }

    @Test(arguments: [
        ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", ProbeOutcome.passed),
        ("HTTP/1.1 200 OK\r\nswarmd-warning: disk full\r\nContent-Length: 0\r\n\r\n", .warned("disk full")),
        ("HTTP/1.0 200 OK\r\n\r\nuntil the end", .passed),
        ("HTTP/1.1 302 Found\r\nLocation: /gone\r\nContent-Length: 0\r\n\r\n", .passed),
        ("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n", .failed("status 503")),
        ("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n", .failed("status 400")),
        ("SSH-2.0-server\r\n", .failed("the response is not valid HTTP/1")),
        ("", .failed("connection closed without a response")),
    ])
    func `the status decides an HTTP check`(response: String, expected: ProbeOutcome) async throws {
        try await withServer(response) { port, events in
            let outcome: ProbeOutcome = await prober.run(try Self.http(port), at: Self.task)
            #expect(outcome == expected)
            let request: String = try #require(await events.first { _ in true })
            #expect(request.hasPrefix("GET /ready?full=1 HTTP/1.1\r\nHost: 127.0.0.1:\(port)\r\n"))
        }
    }

    @Test(arguments: [0, 1 << 20])
    func `a body that never ends does not delay the verdict`(bytes: Int) async throws {
        try await withServer("HTTP/1.1 200 OK\r\n\r\n" + String(repeating: "x", count: bytes), closes: false) {
            port, _ in
            let outcome: ProbeOutcome = await prober.run(try Self.http(port), at: Self.task)
            #expect(outcome == .passed)
        }
    }

    @Test func `headers that never end fail the check`() async throws {
        let headers = String(repeating: "X-Padding: \(String(repeating: "x", count: 4000))\r\n", count: 100)
        try await withServer("HTTP/1.1 200 OK\r\n" + headers, closes: false) { port, _ in
            guard case .failed = await prober.run(try Self.http(port), at: Self.task) else {
                Issue.record("the check did not fail")
                return
            }
        }
    }

    @Test func `cancelling a check closes its connection`() async throws {
        try await withServer(nil, closes: false) { port, events in
            let check: ProbeCheck = try Self.http(port)
            let run = Task { [prober] in await prober.run(check, at: Self.task) }
            var seen = events.makeAsyncIterator()
            _ = await seen.next()
            run.cancel()
            #expect(await seen.next() == "closed")
            #expect(await run.value != .passed)
        }
    }

    @Test func `a TCP check finds a server on another address of the task, and closes its connection`() async throws {
        try await withServer(on: "127.0.0.2") { port, events in
            #expect(await prober.run(.tcp(port: port), at: Self.task) == .passed)
            // Another test's server may have the same port on 127.0.0.1, so this one is also called directly.
            #expect(await prober.run(.tcp(port: port), at: .external(IPv4Address(0x7F00_0002))) == .passed)
            #expect(await events.first { _ in true } == "closed")
        }
    }

    @Test func `a closed port fails`() async throws {
        try await withServer(on: "127.0.0.2") { port, _ in
            // While the server holds the port, nothing can listen on it on all addresses.
            let outcome: ProbeOutcome = await prober.run(.tcp(port: port), at: .external(IPv4Address(0x7F00_0063)))
            #expect(outcome == .failed("connection refused"))
        }
    }

    @Test func `a missing namespace says nothing about the task`() async {
        let location = ProbeTarget.Location.container(id: "c", namespace: "/nonexistent/netns", addresses: [])
        let outcome: ProbeOutcome = await prober.run(.tcp(port: 80), at: location)
        #expect(outcome == .inconclusive("cannot enter the task's network namespace: no such file or directory"))
    }

    @Test(arguments: [
        ("pass", ProbeOutcome.passed), ("fail", .failed("exit code 3: cold cache")), ("paused", .failed("paused")),
        ("other", .inconclusive("no containerd")), ("slow", .failed("timed out after 2s")),
    ])
    func `the exit code decides a command`(command: String, expected: ProbeOutcome) async {
        #expect(await prober.run(.command(command), at: Self.task) == expected)
    }
}

extension SystemProber {
    fileprivate func run(_ check: ProbeCheck, at location: ProbeTarget.Location) async -> ProbeOutcome {
        await run(check, at: location, commandTimeout: .seconds(2))
    }
}
