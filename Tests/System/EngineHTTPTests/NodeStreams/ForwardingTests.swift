import NIOCore
import NIOHTTP1
import SwarmModel
import Testing

@testable import EngineHTTP

/// A manager's router that forwards every request to a node's.
@Suite(.timeLimit(.minutes(3))) struct ForwardingTests {
    private static let caller = Principal(.tcp(address: "192.0.2.7:1"), role: .operator, stacks: ["shop"])

    private func call(
        _ method: HTTPMethod, _ uri: String, headers: HTTPHeaders = [:], body: RequestBody = RequestBody { nil },
        needs access: AccessLevel = .viewer, _ handler: @escaping Router.Handler
    ) async -> Response {
        let versions = APIVersion(1, 24)...APIVersion(1, 50)
        var node = Router(versions: versions)
        node.on(method, "/things/{id}", access: access, stacks: .filtered, handler)
        let server = ForwardedRequestServer(node)
        let (client, _) = TestNetwork().start { try await server.serve($0) }
        var manager = Router(versions: versions, authenticate: { _, _ in Self.caller })
        manager.on(method, "/things/{id}", access: .viewer, stacks: .filtered) { request in
            let stream = try await client.open(to: "node", isUrgent: true)
            return try await RequestForwarding(over: stream).forward(request, segments: request.segments)
        }
        let head = HTTPRequestHead(version: .http1_1, method: method, uri: uri, headers: headers)
        return await manager.respond(to: head, body: body, from: Self.caller.identity)
    }

    private static func body(_ parts: [String], thenFails: Bool = false) -> RequestBody {
        let rest = Shared(parts[...])
        return RequestBody {
            var part: String?
            rest.change { part = $0.popFirst() }
            if part == nil, thenFails { throw APIError(.unauthorized, "revoked") }
            return part.map { ByteBuffer(string: $0) }
        }
    }

    /// The body's text, and whether it was complete.
    private static func read(_ response: Response, input: [String] = []) async -> (text: String, isWhole: Bool) {
        let text = Shared("")
        let writer = BodyWriter { bytes in text.change { $0 += String(buffer: bytes) } }
        do {
            switch response.body {
            case .bytes(let bytes): try await writer.write(bytes)
            case .stream(let produce): try await produce(writer)
            case .hijack(let serve): try await serve(RawConnection(input: body(input), output: writer))
            }
        } catch { return (text.value, false) }
        return (text.value, true)
    }

    @Test func `the node gets the request and its caller, but no credential`() async {
        let headers: HTTPHeaders = [
            "Authorization": "Bearer secret", "Sec-WebSocket-Protocol": "bearer.secret", "Content-Type": "a/b",
        ]
        let uri = "/v1.41/things/a%2Fb?path=%2Fx+y%26z%3D%C3%A9%0A&path=2"
        let response = await call(.PUT, uri, headers: headers, body: Self.body(["one", "two"])) { request in
            #expect(request.principal == Self.caller)
            #expect(request.version == APIVersion(1, 41))
            #expect(request.capture("id") == "a/b")
            #expect(request.query.map(\.value) == ["/x y&z=é\n", "2"])
            #expect(request.head.headers == ["content-type": "a/b"])
            return Response(.created, body: .bytes(try await request.body.collect(upTo: 100)))
        }
        #expect(response.status == .created)
        #expect(await Self.read(response) == ("onetwo", true))
    }

    @Test func `the node checks the caller's rights, and its refusal ends an endless upload`() async {
        let endless = RequestBody { ByteBuffer(repeating: 0, count: 1 << 16) }
        let response = await call(.PUT, "/things/a", body: endless, needs: .admin) { _ in Response(.ok) }
        #expect(response.status == .forbidden)
        #expect(await Self.read(response).text.contains("has the role operator"))
    }

    @Test func `a body that breaks off never looks complete to the node`() async throws {
        let (hasStarted, result) = (Shared(false), Shared<String?>(nil))
        let parts = Self.body(["part"], thenFails: true).makeAsyncIterator()
        let body = RequestBody {
            try await eventually("the handler runs") { hasStarted.value }
            return try await parts.next()
        }
        let response = await call(.PUT, "/things/a", body: body) { request in
            hasStarted.change { $0 = true }
            let whole = try? await request.body.collect(upTo: 100)
            result.change { $0 = whole == nil ? "broken" : "complete" }
            return Response(.ok)
        }
        #expect(response.status == .unauthorized)
        try await eventually("the handler has ended") { result.value != nil }
        #expect(result.value == "broken")
    }

    @Test func `a streamed response that fails is delivered up to the failure, and then fails`() async {
        let response = await call(.GET, "/things/a") { _ in
            Response(
                .ok,
                body: .stream { writer in
                    try await writer.write("begun")
                    throw APIError(.internalServerError, "disk error")
                })
        }
        #expect(await Self.read(response) == ("begun", false))
    }

    @Test func `a hijacked connection still delivers output after its input has ended`() async {
        let response = await call(.POST, "/things/a", body: Self.body(["unread"])) { _ in
            Response(
                .switchingProtocols, headers: ["Upgrade": "tcp"],
                body: .hijack { raw in
                    try await raw.output.write(String(buffer: raw.input.collect(upTo: 100)).uppercased())
                })
        }
        #expect(response.status.reasonPhrase == "UPGRADED")
        #expect(await Self.read(response, input: ["std", "in"]) == ("STDIN", true))
    }

    @Test func `a multiplexed connection that fails ends with Docker's error frame`() async {
        let output = String(repeating: "x", count: 40_000)
        let response = await call(.POST, "/things/a") { _ in
            Response(
                .ok, headers: ["Content-Type": "application/vnd.docker.multiplexed-stream"],
                body: .hijack { raw in
                    try await raw.output.write(output)
                    throw CancellationError()
                })
        }
        let text = await Self.read(response).text
        let hasErrorFrame = text.utf8.starts(with: Array(output.utf8) + [3, 0, 0, 0])
        #expect(hasErrorFrame)
    }

    @Test func `a node cannot serve a page, set a cookie or fill the manager's memory`() async {
        let page = await call(.GET, "/things/a") { _ in
            Response(.ok, headers: ["Content-Type": "text/html", "Set-Cookie": "a=b"])
        }
        #expect(page.headers == ["Content-Type": "application/octet-stream"])
        let large = await call(.GET, "/things/a") { _ in
            Response(.ok, body: .bytes(ByteBuffer(repeating: 0, count: RequestForwarding.responseBytes + 1)))
        }
        #expect(await Self.read(large).text.contains("the response exceeds"))
    }
}
