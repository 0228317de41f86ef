import APITypes
import AsyncHTTPClient
import FoundationEssentials
import Glibc
import HostSystem
package import NIOCore
import NIOHTTP1
import NIOPosix
package import SwarmCore

/// A typed client of the engine's HTTP API.
///
/// Paths carry no version: every engine then speaks its newest, and no request is needed to negotiate one.
package final class EngineClient: Sendable {
    /// The largest JSON answer that is read, in bytes; lists of some ten thousand tasks stay below.
    static let answerBytesMax = 64 << 20
    /// How long a connection may take to be made.
    static let connectTimeoutSeconds: Int64 = 10
    /// Answers may take long (joins, pulls); streams have no end. Requests carry no deadline of their own.
    static let requestTimeoutHours: Int64 = 24 * 365

    package let host: EngineHost
    let token: BearerToken?
    /// Sent with each request, so that the daemon continues the caller's trace.
    private let traceParent: String?
    let address: DialAddress
    private let relay: SSHRelay?
    private let http: HTTPClient
    /// Receives the warnings of those of Docker's routes whose responses have no field for them.
    private let warn: @Sendable (String) -> Void

    /// With `resolvesAlone`, the client gets a thread until the process ends. Clients that share one look up names in
    /// turn, so a name without an answer would delay the others.
    ///
    /// - Throws: `.invalidArgument` when a file of the host's TLS cannot be used.
    package init(
        host: EngineHost, token: BearerToken? = nil, traceParent: String? = nil, resolvesAlone: Bool = false,
        warn: @escaping @Sendable (String) -> Void = { _ in }
    ) throws(SwarmError) {
        (self.host, self.token, self.warn) = (host, token, warn)
        // The daemon validates it. Only a value that could make the request fail is left out here.
        self.traceParent = traceParent.flatMap { text in
            text.utf8.count <= 512 && text.utf8.allSatisfy { (0x21...0x7e).contains($0) } ? text : nil
        }
        let tls = try host.security?.configuration()
        switch host.transport {
        case .unix(let path): (address, relay) = (.unix(path: path), nil)
        case .tcp(let name, let port):
            (address, relay) = (.tcp(host: name, port: port, isSecure: host.security != nil), nil)
        case .ssh(let destination):
            let started = try SSHRelay(destination)
            (address, relay) = (.unix(path: started.path), started)
        }
        var loops: any EventLoopGroup = HTTPClient.defaultEventLoopGroup
        if resolvesAlone, case .tcp = host.transport { loops = MultiThreadedEventLoopGroup(numberOfThreads: 1) }
        http = .make(
            tls: tls, timeout: .init(connect: .seconds(Self.connectTimeoutSeconds)), allowsHTTP2: true,
            eventLoops: loops)
    }

    /// Ends ssh at once. Unlike ``shutDown()``, it does not wait for a connection that is still being made.
    package func abandon() {
        relay?.shutDown()
        Task { [http] in try? await http.shutdown() }
    }

    package func shutDown() async {
        // The process ends next; a connection that does not close cleanly harms nobody.
        try? await http.shutdown()
        relay?.shutDown()
    }

    // MARK: Requests with whole answers

    /// The bytes of an answer, for callers that print or search it.
    package func bytes(
        _ method: HTTPVerb, _ path: String, _ query: Query = [:], headers: [(String, String)] = []
    ) async throws(SwarmError) -> [UInt8] {
        try await collect(try await open(method, path, query, headers: headers))
    }

    package func json(_ path: String, _ query: Query = [:]) async throws(SwarmError) -> JSONValue {
        try JSONValue(parsing: try await bytes(.get, path, query))
    }

    package func get<Answer: Decodable>(
        _ path: String, _ query: Query = [:], as type: Answer.Type = Answer.self
    ) async throws(SwarmError) -> Answer {
        try Self.decode(try await bytes(.get, path, query))
    }

    /// Sends a JSON body and returns the answer's bytes.
    @discardableResult
    package func post(
        _ path: String, _ query: Query = [:], body: some Encodable & Sendable,
        headers: [(String, String)] = []
    ) async throws(SwarmError) -> [UInt8] {
        let encoded = try Self.encode(body)
        let headers = headers + [("Content-Type", "application/json")]
        return try await collect(
            try await open(.post, path, query, headers: headers, body: .bytes(ByteBuffer(bytes: encoded))))
    }

    // MARK: Streams

    /// Opens an answer that is read as it comes.
    package func stream(
        _ method: HTTPVerb, _ path: String, _ query: Query = [:], headers: [(String, String)] = []
    ) async throws(SwarmError) -> EngineStream {
        EngineStream(body: try await open(method, path, query, headers: headers).body)
    }

    /// Sends a file's bytes as they are read and opens the answer.
    package func upload(
        _ path: String, _ query: Query = [:], method: HTTPVerb = .post, contentType: String,
        headers: [(String, String)] = [], from source: some AsyncSequence<ByteBuffer, any Error> & Sendable
    ) async throws(SwarmError) -> EngineStream {
        let body = HTTPClientRequest.Body.stream(source, length: .unknown)
        let response = try await open(
            method, path, query, headers: headers + [("Content-Type", contentType)], body: body)
        return EngineStream(body: response.body)
    }

    /// A path of a container: what is there, and with `get` a tar archive of it.
    package func archive(
        _ method: HTTPVerb, of container: String, _ path: String
    ) async throws(SwarmError) -> (status: JSONValue, archive: EngineStream) {
        let response = try await open(method, "/containers/\(container)/archive", ["path": path], headers: [])
        let header = response.headers.first(name: "x-docker-container-path-stat") ?? ""
        guard let decoded = Data(base64Encoded: header) else {
            throw SwarmError(.unknown, "the daemon returned no file information for \(path)")
        }
        return (try JSONValue(parsing: Array(decoded)), EngineStream(body: response.body))
    }

    // MARK: Steps

    func open(
        _ method: HTTPVerb, _ path: String, _ query: Query, headers: [(String, String)],
        body: HTTPClientRequest.Body? = nil
    ) async throws(SwarmError) -> HTTPClientResponse {
        let target = path.urlEncoded(keeping: "/:@") + query.text
        var request = HTTPClientRequest(url: address.url(target))
        request.method = method.method
        request.headers.add(name: "Host", value: host.name)
        request.headers.add(name: "User-Agent", value: "swarmctl")
        if let token { request.headers.add(name: "Authorization", value: token.header) }
        if let traceParent { request.headers.add(name: "traceparent", value: traceParent) }
        for (name, value) in headers { request.headers.add(name: name, value: value) }
        request.body = body
        let response: HTTPClientResponse
        do {
            response = try await http.execute(request, timeout: .hours(Self.requestTimeoutHours))
        } catch {
            throw unreachable(error)
        }
        guard (200...299).contains(response.status.code) else { throw try await refusal(response) }
        if !path.hasPrefix("/swarmd/"), let warning = response.headers.first(name: "x-swarmd-warning") { warn(warning) }
        return response
    }

    func collect(_ response: HTTPClientResponse) async throws(SwarmError) -> [UInt8] {
        do {
            let buffer = try await response.body.collect(upTo: Self.answerBytesMax)
            return Array(buffer.readableBytesView)
        } catch {
            throw SwarmError(
                .unavailable, "the connection to \(host) was lost before the response ended", cause: "\(error)")
        }
    }

    private func refusal(_ response: HTTPClientResponse) async throws(SwarmError) -> SwarmError {
        EngineRefusal.error(status: Int(response.status.code), body: try await collect(response))
    }

    func unreachable(_ error: any Error) -> SwarmError {
        let reason = SwarmError.Reason.unreachable(address: "\(host)")
        if let failure = relay?.lastFailure {
            return SwarmError(
                .unavailable, "Cannot connect to the Docker daemon at \(host): \(failure)", reason: reason)
        }
        if let error = error as? SwarmError { return error }
        let attempts = (error as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [error]
        if attempts.contains(where: { ($0 as? IOError)?.errnoCode == EACCES }) {
            return SwarmError(
                .permissionDenied,
                "permission denied while trying to connect to the engine at \(host): run as root")
        }
        let question =
            host.security == nil
            ? "Is swarmd running?" : "Is swarmd running, and does each side trust the other's certificate?"
        return SwarmError(
            .unavailable, "Cannot connect to the Docker daemon at \(host). \(question)", cause: "\(error)",
            reason: reason, underlying: error)
    }

    package static func decode<Answer: Decodable>(_ bytes: [UInt8]) throws(SwarmError) -> Answer {
        do {
            return try JSONDecoder().decode(Answer.self, from: Data(bytes))
        } catch {
            throw SwarmError(.unknown, "failed to decode the daemon's response", cause: "\(error)")
        }
    }

    static func encode(_ value: some Encodable) throws(SwarmError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.withoutEscapingSlashes, .sortedKeys]
        do {
            return Array(try encoder.encode(value))
        } catch {
            throw SwarmError(.internal, "the request cannot be written as JSON", cause: "\(error)")
        }
    }
}

/// The methods that the engine's API uses.
package enum HTTPVerb: Sendable {
    case get, post, put, delete, head

    var method: HTTPMethod {
        switch self {
        case .get: .GET
        case .post: .POST
        case .put: .PUT
        case .delete: .DELETE
        case .head: .HEAD
        }
    }
}

extension JSONValue {
    /// A value as its encoding writes it, members by name.
    package init(encoding value: some Encodable) throws(SwarmError) {
        self = try JSONValue(parsing: try EngineClient.encode(value))
    }
}
