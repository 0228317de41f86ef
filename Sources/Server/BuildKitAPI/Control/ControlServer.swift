package import EngineHTTP
import GRPCCore
import GRPCNIOTransportHTTP2TransportServices
import GRPCProtobuf
import NIOCore
import SwarmCore
package import SwarmModel
import SwiftProtobuf

/// Serves the part of BuildKit's API that buildx and Compose need to build a Dockerfile. Other calls are unimplemented.
package struct ControlServer {
    private typealias Transport = HTTP2ServerTransport.Custom<TunnelListener>

    static let requestBytesMax: Int = 256 << 10
    private static let control: String = "moby.buildkit.v1.Control"
    private static let bridge: String = "moby.buildkit.v1.frontend.LLBBridge"
    private static let buildHeader: String = "buildkit-controlapi-buildid"
    /// These keep nothing. Every other call needs the right to build, before its request is read.
    private static let methodsForViewers: Set = ["ListWorkers", "Prune", "DiskUsage"]

    private let calls: ControlCalls
    private var router = RPCRouter<Transport>()

    /// Returns when the client has left, and its builds have stopped.
    package static func serve(
        _ connection: RawConnection, of principal: Principal, within memory: CallerMemory,
        with backend: any BuildBackend, _ sessions: Sessions
    ) async throws {
        let calls = ControlCalls(backend: backend, principal: principal, memory: memory, sessions: sessions)
        let router = ControlServer(calls).router
        try await Tunnel.run(from: connection.input, to: connection.output, within: memory) { tunnel in
            let transport = Transport(listenerFactory: TunnelListener(tunnel: tunnel), config: configuration)
            try await GRPCServer(transport: transport, router: router).serve()
        }
    }

    static func message(of error: any Error) -> String { shortened((error as? APIError)?.message ?? "\(error)") }

    /// It has to fit into one frame of headers, where a byte may take three. No header has a space at its ends.
    static func shortened(_ message: String) -> String {
        var bytes = Array(message.utf8.prefix(4000).drop { $0 == 0x20 })
        while bytes.last == 0x20 { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static var configuration: Transport.Config {
        var configuration: Transport.Config = .defaults
        // A build has two calls all the time, and the others need room beside them.
        configuration.http2.maxConcurrentStreams = 2 * ControlCalls.buildsMax
        configuration.http2.targetWindowSize = requestBytesMax
        configuration.rpc.maxRequestPayloadSize = requestBytesMax
        // Go's pings measure the connection, and are no abuse.
        configuration.connection.keepalive = .init(
            time: Tunnel.pingInterval, timeout: Tunnel.silenceMax,
            clientBehavior: .init(minPingIntervalWithoutCalls: .zero, allowWithoutCalls: true))
        return configuration
    }

    private init(_ calls: ControlCalls) {
        self.calls = calls
        let build: @Sendable (Metadata) throws -> ClientBuild = {
            try calls.build($0.value(Self.buildHeader))
        }
        answer(Self.control, "ListWorkers") { (_: WireEmpty, _) in calls.workers }
        answer(Self.control, "Solve") { (solve: WireSolve, _) in try await calls.solve(solve) }
        stream(Self.control, "Status") { (request: StreamingServerRequest<WireName>, writer) in
            try await calls.build(ServerRequest(stream: request).message.name).watch(writer)
        }
        stream(Self.control, "Session") { (request: StreamingServerRequest<WireChunk>, writer: RPCWriter<WireChunk>) in
            try await calls.sessions.serve(
                request.metadata.value(Sessions.header), of: calls.principal, within: calls.memory,
                from: request.messages.map { ByteBuffer(bytes: $0.data) },
                to: BodyWriter { bytes in try await writer.write(.with { $0.data = .init(bytes.readableBytesView) }) })
        }
        stream(Self.control, "Prune") { (request: StreamingServerRequest<WirePrune>, writer: RPCWriter<WireCache>) in
            let query: ClassicQuery = try await CacheTranslation.query(ServerRequest(stream: request).message)
            try await writer.write(contentsOf: calls.backend.prune(query).map(CacheTranslation.record))
        }
        answer(Self.control, "DiskUsage") { (request: WirePrune, _) in
            _ = try CacheTranslation.query(request)
            let records: [WireCache] = await calls.backend.caches().map(CacheTranslation.record)
            return WireCaches.with { $0.caches = records }
        }
        answer(Self.bridge, "Ping") { (_: WireEmpty, _) in ControlCalls.capabilities }
        answer(Self.bridge, "Solve") { (call: WireFrontendCall, metadata) in
            try await build(metadata).keep(call)
            return try BuildLink.result(of: metadata.value(Self.buildHeader))
        }
        // The build follows the bridge's end, and reports its own errors.
        answer(Self.bridge, "Evaluate") { (_: WireEmpty, _) in WireEmpty() }
        answer(Self.bridge, "Return") { (result: WireReturn, metadata) in
            try await build(metadata).finishBridge(result)
            return WireEmpty()
        }
    }

    private mutating func answer<Input: Message, Output: Message>(
        _ service: String, _ method: String, _ handle: @escaping @Sendable (Input, Metadata) async throws -> Output
    ) {
        stream(service, method) { (request: StreamingServerRequest<Input>, writer: RPCWriter<Output>) in
            try await writer.write(handle(ServerRequest(stream: request).message, request.metadata))
        }
    }

    /// A call that its client cancels is cancelled here.
    private mutating func stream<Input: Message, Output: Message>(
        _ service: String, _ method: String,
        _ handle: @escaping @Sendable (StreamingServerRequest<Input>, RPCWriter<Output>) async throws -> Void
    ) {
        router.registerHandler(
            forMethod: MethodDescriptor(fullyQualifiedService: service, method: method),
            deserializer: ProtobufDeserializer<Input>(), serializer: ProtobufSerializer<Output>()
        ) { [calls] request, context in
            StreamingServerResponse { writer in
                do {
                    if !Self.methodsForViewers.contains(method) { try await calls.checkRightToBuild() }
                    try await firstToEnd(
                        { try await handle(request, writer) },
                        {
                            try await context.cancellation.cancelled
                            throw CancellationError()
                        })
                } catch  where !(error is RPCError) {
                    // Clients print this code's message as it is.
                    throw RPCError(code: .unknown, message: Self.message(of: error))
                }
                return [:]
            }
        }
    }
}

extension Metadata {
    fileprivate func value(_ key: String) -> String { self[stringValues: key].first { _ in true } ?? "" }
}
