import Dispatch
import Membership
import NIOCore
import NIOPosix
import SwarmNode
import Testing

@testable import Transport

@Suite struct HostProbeTests {
    @Test func `a machine answers for a daemon that accepts nobody, however often it is asked`() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let server = try await HostProbe.answering(ServerBootstrap(group: group))
            .serverChannelOption(.backlog, value: 8).bind(host: "127.0.0.1", port: 0).get()
        let address = PeerAddress(host: "127.0.0.1", port: UInt16(server.localAddress?.port ?? 0))
        // As SIGSTOP does to a daemon.
        let end = DispatchSemaphore(value: 0)
        group.next().execute { end.wait() }
        var answers = 0
        for _ in 0..<100 { if await HostProbe.ask(address, within: .seconds(5)) == .accepted { answers += 1 } }
        end.signal()
        #expect(answers == 100)
        try await server.close()
        let answer = await HostProbe.ask(address, within: .seconds(5))
        #expect(answer == .refused, "a daemon that is gone, on a machine that is there")
        try await group.shutdownGracefully()
    }

    @Test func `silence is told from a question that could not be asked`() async throws {
        let machine = try FullListener()
        let address = PeerAddress(host: "127.0.0.1", port: machine.port)
        #expect(await HostProbe.ask(address, within: .milliseconds(200)) == .silent)
        #expect(await HostProbe.ask(PeerAddress(host: "no address", port: 1), within: .seconds(5)) == nil)
        withExtendedLifetime(machine) {}
    }
}
