import Glibc
import HostSystem
import NIOCore
import NIOPosix
import Testing

@Suite struct RetryingAcceptTests {
    @Test(.timeLimit(.minutes(1))) func `a server pauses after a failed accept, then accepts again`() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let (accepted, continuation) = AsyncStream<Void>.makeStream()
        let server = try await ServerBootstrap(group: loop).retryingFailedAccepts()
            .childChannelInitializer { channel in
                continuation.finish()
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let isAccepting = try await loop.submit {
            server.pipeline.fireErrorCaught(IOError(errnoCode: EMFILE, reason: "accept"))
            return try server.syncOptions?.getOption(.autoRead)
        }.get()
        #expect(isAccepting == false)
        let client = try await ClientBootstrap(group: loop).connect(to: #require(server.localAddress)).get()
        for await _ in accepted {}
        try await client.close()
        try await server.close()
    }
}
