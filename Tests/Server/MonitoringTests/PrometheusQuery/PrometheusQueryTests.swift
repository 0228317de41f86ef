import NIOCore
import NIOPosix
import SwarmCore
import Testing

@testable import Monitoring

@Suite struct PrometheusQueryTests {
    private static func body(_ type: String, _ result: String) -> String {
        #"{"status":"success","data":{"resultType":"\#(type)","result":\#(result)}}"#
    }

    private static func vector(_ values: String...) -> String {
        body("vector", "[" + values.map { #"{"metric":{},"value":[1.5,"\#($0)"]}"# }.joined(separator: ",") + "]")
    }

    @Test(
        arguments: [
            (200, vector("1", "2.5e1"), "26.0"), (200, body("scalar", #"[1,"7"]"#), "7.0"),
            (200, vector(), "no series"),
            (200, vector("1", "NaN"), "NaN"), (200, vector("+Inf"), "infinite"), (200, vector("9", "-1"), "negative"),
            (200, body("matrix", "[]"), "instant vector"), (200, body("vector", #"[{"histogram":[]}]"#), "of numbers"),
            (400, #"{"status":"error","error":"parse\nerror"}"#, #"refused the query: "parse\nerror""#),
            (200, "<html>", "status 200 and no result"), (503, vector("1"), "status 503"),
        ] as [(UInt, String, String)])
    func `a response is a sum or a clear error`(status: UInt, body: String, expected: String) {
        var text: String
        do { text = "\(try QueryResponse.total(status: status, body: Array(body.utf8)))" } catch {
            text = error.message
        }
        #expect(text.contains(expected))
    }

    @Test func `the server is a plain HTTP URL, with any path`() {
        var settings = PrometheusSettings()
        let isValid = settings.setServer("https://metrics.example/prom/")
        #expect(isValid && settings.endpoint == "https://metrics.example/prom/api/v1/query")
        let accepted = ["file:///etc", "prometheus:9090", "http://a:b@host", "http://host?x", "http://host:0"]
            .filter { settings.setServer($0) }
        #expect(accepted.isEmpty)
    }

    /// The result of one query to a server on loopback that sends these bytes.
    private func result(from response: String, timeout: Duration = .seconds(30)) async throws -> String {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.pipeline.addHandler(Reply(text: response)) }
            .bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        var settings = PrometheusSettings()
        _ = settings.setServer("http://127.0.0.1:\(server.localAddress?.port ?? 0)")
        settings.timeout = timeout
        switch try #require(await PrometheusClient(settings).totals(of: ["up"])["up"]) {
        case .success(let total): return "\(total)"
        case .failure(let error): return error.message
        }
    }

    @Test func `size and time are limited, and no redirect is followed`() async throws {
        func ok(_ body: String) -> String { "HTTP/1.1 200 OK\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)" }
        #expect(try await result(from: ok(Self.vector("3"))) == "3.0")
        #expect(try await result(from: ok(String(repeating: " ", count: 300_000))).contains("larger than 256 KiB"))
        let unfinished = String(ok(Self.vector("3")).dropLast())
        #expect(try await result(from: unfinished, timeout: .seconds(1)).contains("did not answer within 1s"))
        let redirect = "HTTP/1.1 307 Moved\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n"
        #expect(try await result(from: redirect).contains("status 307"))
    }
}

/// Answers when the request's body has arrived.
private final class Reply: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    let text: String

    init(text: String) { self.text = text }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard String(buffer: unwrapInboundIn(data)).contains("query=up") else { return }
        context.writeAndFlush(NIOAny(ByteBuffer(string: text)), promise: nil)
    }
}
