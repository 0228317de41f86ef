import Dispatch
import Membership
import NIOCore
import NIOPosix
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
        for _ in 0..<100 { if await HostProbe.isThere(address, within: .seconds(5)) == true { answers += 1 } }
        end.signal()
        #expect(answers == 100)
        try await server.close()
        let isThere = await HostProbe.isThere(address, within: .seconds(5))
        #expect(isThere == true, "a daemon that is gone, on a machine that is there")
        try await group.shutdownGracefully()
    }

    @Test func `silence is told from a question that could not be asked`() async throws {
        let machine = try FullListener()
        let address = PeerAddress(host: "127.0.0.1", port: machine.port)
        #expect(await HostProbe.isThere(address, within: .milliseconds(200)) == false)
        #expect(await HostProbe.isThere(PeerAddress(host: "no address", port: 1), within: .seconds(5)) == nil)
        withExtendedLifetime(machine) {}
    }
}
