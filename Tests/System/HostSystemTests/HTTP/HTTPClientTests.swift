import AsyncHTTPClient
import HostSystem
import NIOCore
import NIOPosix
import NIOSSL
import SwarmCore
import Testing

@Suite(.timeLimit(.minutes(1))) struct HTTPClientTests {
    /// Answers a request with fixed bytes, and keeps the connection open.
    private final class FixedResponse: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        private let text: String

        init(_ text: String) { self.text = text }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            context.writeAndFlush(NIOAny(ByteBuffer(string: text)), promise: nil)
        }
    }

    /// Returns nil after `timeout`.
    private static func fetch(
        _ response: String, limit: Int = 4, timeout: Duration = .seconds(30)
    ) async throws -> Result<String, any Error>? {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.pipeline.addHandler(FixedResponse(response)) }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let request = HTTPClientRequest(url: "http://127.0.0.1:\(server.localAddress?.port ?? 0)/")
        let client = HTTPClient.make()
        let result = await Deadline.value(within: timeout) { () -> Result<String, any Error> in
            do {
                let (status, body) = try await client.fetch(request, limit: limit)
                return .success("\(status) \(String(decoding: body, as: UTF8.self))")
            } catch { return .failure(error) }
        }
        try await client.shutdown()
        return result
    }

    @Test func `a redirect is returned, not followed`() async throws {
        let response = "HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 4\r\n\r\nbody"
        #expect(try await Self.fetch(response)?.get() == "302 body")
    }

    @Test func `a body is bounded in size and time`() async throws {
        let head = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n"
        let large = try await Self.fetch(head + "body", limit: 3)
        #expect(throws: NIOTooManyBytesError.self) { try large?.get() }
        #expect(try await Self.fetch(head + "bo", timeout: .milliseconds(200)) == nil)
    }

    @Test func `TLS is at least 1.2, and verified unless a caller says otherwise`() {
        let (standard, lax) = (
            TLSConfiguration.client(), TLSConfiguration.client(verifies: false)
        )
        #expect(standard.minimumTLSVersion == .tlsv12 && standard.certificateVerification == .fullVerification)
        #expect(lax.minimumTLSVersion == .tlsv12 && lax.certificateVerification == .none)
    }

    @Test(arguments: ["/nonexistent", "/dev/null"]) func `a file without certificates is named`(path: String) {
        var tls = TLSConfiguration.client()
        #expect(#expect(throws: TLSFileError.self) { try tls.trust(only: path) }?.path == path)
        #expect(#expect(throws: TLSFileError.self) { try tls.present(certificate: path, key: "key") }?.path == path)
    }

    @Test(arguments: [("LocalHost", true), ("a.localhost:1", true), ("127.1.2.3", true), ("localhost.example", false)])
    func `loopback addresses are recognized`(address: String, isLoopback: Bool) {
        #expect(RegistryAddress(address)?.isLoopback == isLoopback)
    }
}
