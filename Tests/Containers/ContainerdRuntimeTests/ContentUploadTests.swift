import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Glibc
import SwarmCore
import SwiftProtobuf
import Testing

@testable import ContainerdRuntime

@Suite(.enabled(if: getuid() == 0, "needs root")) struct ContentUploadTests {
    /// Each message waits for its reply, so that containerd sends a ping for nearly every one.
    @Test func `an upload survives more round trips than NIO allows pings`() async throws {
        try await withContainerd { supervisor, _ in
            let shared = try ContainerdClient(socket: supervisor.socket)
            defer { shared.shutdown() }
            let client = try shared.another()
            defer { client.shutdown() }
            let (replies, replied) = AsyncStream<Void>.makeStream()
            let stored: Int64 = try await client.content.write { writer in
                var replies = replies.makeAsyncIterator()
                for offset: Int64 in 0..<600 {
                    try await writer.write(
                        .with { ($0.action, $0.ref, $0.offset, $0.data) = (.write, "upload", offset, Data([7])) })
                    await replies.next()
                }
            } onResponse: { response in
                defer { replied.finish() }
                var offset: Int64 = 0
                for try await message in response.messages {
                    offset = message.offset
                    replied.yield()
                }
                return offset
            }
            #expect(stored == 600)
        }
    }
}
