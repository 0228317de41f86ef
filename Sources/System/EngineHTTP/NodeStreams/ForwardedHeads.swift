import FoundationEssentials
import NIOHTTP1
import SwarmCore
import SwarmModel

/// The first message from the manager. The names of the properties are part of the peer protocol.
struct ForwardedRequestHead: Codable, Sendable {
    /// No credential leaves the manager.
    private static let passedHeaders = [
        "content-type", "content-length", "upgrade", "connection", "sec-websocket-key", "sec-websocket-version",
    ]

    var method: String
    var uri: String
    var headers: [String: String] = [:]
    /// The caller, as the manager authenticated it.
    var principal: Principal

    /// Describes the request, with `segments` as its path.
    init(_ request: Request, segments: [String]) {
        (method, principal) = (request.method.rawValue, request.principal)
        let version = request.version.map { ["v\($0)"] } ?? []
        uri = "/" + (version + segments).map(Self.escaped).joined(separator: "/")
        if !request.query.isEmpty {
            uri +=
                "?" + request.query.map { Self.escaped($0.name) + "=" + Self.escaped($0.value) }.joined(separator: "&")
        }
        for name in Self.passedHeaders { headers[name] = request.head.headers.first(name: name) }
    }

    var head: HTTPRequestHead {
        let fields = HTTPHeaders(headers.map { ($0.key, $0.value) })
        return HTTPRequestHead(version: .http1_1, method: HTTPMethod(rawValue: method), uri: uri, headers: fields)
    }

    private static func escaped(_ text: String) -> String { text.percentEncoded(keeping: "-_.") }
}

/// The first message from the node. The names of the properties and cases are part of the peer protocol.
struct ForwardedResponseHead: Codable, Sendable {
    enum Body: String, Codable, Sendable { case bytes, stream, hijack }

    /// A compromised worker must not set cookies, redirect, or serve a page under a manager's address.
    private static let passedHeaders = [
        "Content-Type", "Connection", "Upgrade", "Sec-WebSocket-Accept", "X-Docker-Container-Path-Stat",
        "X-Swarmd-Warning",
    ]
    private static let passedTypes: Set<String> = [
        "application/json", "application/x-tar", "application/octet-stream", "application/vnd.docker.raw-stream",
        "application/vnd.docker.multiplexed-stream",
    ]

    var status: Int
    var body: Body
    var headers: [String: String] = [:]

    init(_ response: Response, _ body: Body) {
        (status, self.body) = (Int(response.status.code), body)
        for name in Self.passedHeaders { headers[name] = response.headers.first(name: name) }
    }

    /// The response for the client, without its body.
    func response() throws(SwarmError) -> Response {
        guard (200...599).contains(status) || status == 101 && body == .hijack else {
            throw SwarmError(.invalidArgument, "the node answered with the status \(status)")
        }
        var fields = HTTPHeaders()
        for name in Self.passedHeaders {
            if let value = headers[name] { fields.add(name: name, value: value) }
        }
        // Without a type, a browser would guess one.
        if status != 101, !Self.passedTypes.contains(headers["Content-Type"] ?? "") {
            fields.replaceOrAdd(name: "Content-Type", value: "application/octet-stream")
        }
        let isRaw = status == 101 && headers["Upgrade"] == "tcp"
        return Response(
            isRaw ? .custom(code: 101, reasonPhrase: "UPGRADED") : .init(statusCode: status), headers: fields)
    }
}

extension StreamMessage {
    init(head: some Encodable) throws { self.init(.head, Array(try JSONEncoder().encode(head))) }

    func head<Head: Decodable>(as type: Head.Type) throws(SwarmError) -> Head {
        if kind == .failure { throw failure }
        guard kind == .head, let head = try? JSONDecoder().decode(type, from: Data(bytes)) else {
            throw SwarmError(.invalidArgument, "the stream does not start with a valid head")
        }
        return head
    }

    /// The bytes of a body's next part, or nil at its end.
    func part() throws(SwarmError) -> [UInt8]? {
        switch kind {
        case .data, .partialData: return bytes
        case .end: return nil
        case .failure: throw failure
        case .head: throw SwarmError(.invalidArgument, "the stream has a second head")
        }
    }

    private var failure: SwarmError { SwarmError(.unknown, String(decoding: bytes, as: UTF8.self)) }
}
