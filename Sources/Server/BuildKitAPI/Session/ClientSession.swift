import BuildPlanning
import GRPCCore
import GRPCNIOTransportHTTP2TransportServices
import GRPCProtobuf
import ImageBuilding
import LibCrypto
import NIOCore
import NIOHTTP2
import SwarmCore
import SwiftProtobuf
import Synchronization

/// The calls that the node makes to a client. On a session, the client is the gRPC server.
struct ClientSession: Sendable {
    typealias Write = @Sendable ([ContextEvent]) async throws -> Void

    private static let partBytesMax = 512 << 10

    let client: GRPCClient<HTTP2ClientTransport.WrappedChannel>
    private let setUp: Task<Void, Never>

    /// Each error of buildx carries its command line, so the library's 16 KiB of headers are raised.
    ///
    /// Go answers two settings in a row only once. So one call, whatever its result, comes between them.
    init(_ client: GRPCClient<HTTP2ClientTransport.WrappedChannel>, on channel: (any Channel)?) {
        self.client = client
        setUp = Task {
            var options: CallOptions = .defaults
            options.timeout = .seconds(10)
            try? await client.unary(
                request: ClientRequest(message: WireEmpty()),
                descriptor: MethodDescriptor(fullyQualifiedService: "grpc.health.v1.Health", method: "Check"),
                serializer: ProtobufSerializer<WireEmpty>(), deserializer: ProtobufDeserializer<WireEmpty>(),
                options: options
            ) { _ in }
            let settings: HTTP2Settings = [HTTP2Setting(parameter: .maxHeaderListSize, value: 256 << 10)]
            channel?.writeAndFlush(
                HTTP2Frame(streamID: .rootStream, payload: .settings(.settings(settings))), promise: nil)
        }
    }

    /// Nil if the client has none with this ID.
    func secret(_ id: String) async throws(SwarmError) -> [UInt8]? {
        let chunk: WireChunk? = try await ask("moby.buildkit.secrets.v1.Secrets", "GetSecret", id, "the secret \(id)")
        return chunk.map { Array($0.data) }
    }

    func login(for host: String) async throws(SwarmError) -> WireLogin? {
        try await ask("moby.filesync.v1.Auth", "Credentials", host, "its login for \(host)")
    }

    /// Nil if the client evaluates no policies.
    func decision(on question: WirePolicyQuestion) async throws(SwarmError) -> WirePolicyAnswer? {
        let service = "moby.buildkit.v1.sourcepolicy.policysession.PolicyVerifier"
        return try await ask(service, "CheckPolicy", with: question, "its policy's decision")
    }

    /// A client without that agent answers with an error.
    func hasAgent(_ id: String) async -> Bool {
        let answer: WireEmpty? = try? await ask("moby.sshforward.v1.SSH", "CheckAgent", id, "its ssh agent")
        return answer != nil
    }

    /// Copies from one of the client's folders. `paths` follow links; without them, all is copied.
    func copy(
        from folder: String, paths: [String], excluding patterns: [String] = [],
        limits: FileTransfer.Limits = FileTransfer.Limits(), to write: @escaping Write
    ) async throws(SwarmError) {
        let metadata = Self.metadata(["dir-name": [folder], "followpaths": paths, "exclude-patterns": patterns])
        let (wanted, requests) = AsyncStream<[UInt32]>.makeStream()
        let request = StreamingClientRequest(of: WirePacket.self, metadata: metadata) { writer in
            for await files in wanted {
                try await writer.write(contentsOf: files.map { id in .with { ($0.kind, $0.id) = (.request, id) } })
            }
            try await writer.write(.with { $0.kind = .finish })
        }
        try await stream("moby.filesync.v1.FileSync", "DiffCopy", request, "its files") { packets in
            defer { requests.finish() }
            try await withThrowingTaskGroup(of: Void.self) { writes in
                var transfer = FileTransfer(limits)
                for try await packet in packets where !transfer.isComplete {
                    if let files = try transfer.receive(packet) { requests.yield(files) }
                    if transfer.isComplete { requests.finish() }
                    guard let events = transfer.takeBatch() else { continue }
                    // One batch is written while the next arrives.
                    try await writes.next()
                    writes.addTask { try await write(events) }
                }
                try await writes.next()
                guard transfer.isComplete else { throw FileTransfer.malformed("it ends early") }
            }
        }
    }

    /// Reads what the client has on its standard input. Returns what `read` does.
    func upload<Value: Sendable>(
        _ path: String, to read: @escaping @Sendable (AsyncThrowingStream<[UInt8], any Error>) async throws -> Value
    ) async throws(SwarmError) -> Value {
        let request = StreamingClientRequest(of: WireChunk.self, metadata: Self.metadata(["urlpath": [path]])) { _ in }
        return try await stream("moby.upload.v1.Upload", "Pull", request, "its archive") { chunks in
            // The stream has one reader, which asks for one piece at a time.
            nonisolated(unsafe) var iterator = chunks.makeAsyncIterator()
            return try await read(AsyncThrowingStream { try await unsafe iterator.next().map { Array($0.data) } })
        }
    }

    private func ask<Answer: Message>(
        _ service: String, _ method: String, _ name: String, _ subject: String
    ) async throws(SwarmError) -> Answer? {
        try await ask(service, method, with: WireName.with { $0.name = name }, subject)
    }

    private func ask<Question: Message, Answer: Message>(
        _ service: String, _ method: String, with question: Question, _ subject: String
    ) async throws(SwarmError) -> Answer? {
        var options: CallOptions = .defaults
        // A credential helper may wait for a passphrase.
        options.timeout = Tunnel.silenceMax
        await setUp.value
        do {
            return try await client.unary(
                request: ClientRequest(message: question),
                descriptor: MethodDescriptor(fullyQualifiedService: service, method: method),
                serializer: ProtobufSerializer<Question>(), deserializer: ProtobufDeserializer<Answer>(),
                options: options
            ) { try $0.message }
        } catch let error as RPCError where [.notFound, .unimplemented].contains(error.code) {
            return nil
        } catch {
            throw Self.failure(error, subject)
        }
    }

    private func stream<Part: Message, Value: Sendable>(
        _ service: String, _ method: String, _ request: StreamingClientRequest<Part>, _ subject: String,
        _ read: @escaping @Sendable (RPCAsyncSequence<Part, any Error>) async throws -> Value
    ) async throws(SwarmError) -> Value {
        var options: CallOptions = .defaults
        options.timeout = .seconds(Builder.maximumHours * 3600)
        // The library queues ten messages, and applies the limit of requests to them too. Clients send 32 KiB in one.
        (options.maxRequestMessageBytes, options.maxResponseMessageBytes) = (Self.partBytesMax, Self.partBytesMax)
        await setUp.value
        do {
            return try await client.bidirectionalStreaming(
                request: request, descriptor: MethodDescriptor(fullyQualifiedService: service, method: method),
                serializer: ProtobufSerializer<Part>(), deserializer: ProtobufDeserializer<Part>(), options: options
            ) { try await read($0.messages) }
        } catch {
            throw Self.failure(error, subject)
        }
    }

    private static func failure(_ error: any Error, _ subject: String) -> SwarmError {
        let call: RPCError? = error as? RPCError
        return (call?.cause ?? error) as? SwarmError
            ?? SwarmError(.unknown, "the client did not send \(subject)", cause: call?.message ?? "\(error)")
    }

    /// A header holds only printable ASCII. Clients before BuildKit 0.12 do not decode the rest.
    static func metadata(_ values: KeyValuePairs<String, [String]>) -> Metadata {
        var metadata = Metadata()
        for (key, texts) in values {
            let isPlain: Bool = texts.allSatisfy { $0.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7f } }
            for text in texts {
                metadata.addString(
                    isPlain ? text : text.utf8.map { "%" + Hexadecimal.encode([$0]) }.joined(), forKey: key)
            }
            if !isPlain { metadata.addString("1", forKey: key + "-encoded") }
        }
        return metadata
    }
}
