import NIOCore
import NIOHTTP1
import SwarmModel
import Synchronization

/// Serves the request of a stream with this node's own routes, as the caller that the manager names.
package struct ForwardedRequestServer: Sendable {
    private final class Input: Sendable {
        private let stream: ServedStream
        private let hasEnded = Atomic(false)

        init(_ stream: ServedStream) { self.stream = stream }

        /// The data up to the next `end`.
        var body: RequestBody {
            RequestBody { [self] in
                guard !hasEnded.load(ordering: .relaxed) else { return nil }
                if let part = try await stream.receive().part() { return ByteBuffer(bytes: part) }
                hasEnded.store(true, ordering: .relaxed)
                return nil
            }
        }
    }

    private let router: Router

    /// The manager audits the request and watches for revocation, so this node does neither.
    package init(_ router: Router) {
        var router = router
        (router.auditor, router.revocation) = (nil, nil)
        self.router = router
    }

    package func serve(_ stream: ServedStream) async throws {
        let request = try await stream.receive().head(as: ForwardedRequestHead.self)
        var router = router
        router.authenticate = { _, _ in request.principal }
        let body = Input(stream).body
        let response = await router.respond(to: request.head, body: body, from: request.principal.identity)
        let writer = BodyWriter { try await stream.send(StreamMessage.data($0.allBytes)) }
        func head(_ body: ForwardedResponseHead.Body) throws -> [StreamMessage] {
            [try StreamMessage(head: ForwardedResponseHead(response, body))]
        }
        switch response.body {
        case .bytes(let bytes):
            await stream.closeInput()
            try await stream.send(head(.bytes) + StreamMessage.data(bytes.allBytes))
        case .stream(let produce):
            await stream.closeInput()
            try await stream.send(head(.stream))
            try await produce(writer)
        case .hijack(let serve):
            // The connection's bytes follow the rest of the body.
            for try await _ in body {}
            try await stream.send(head(.hijack))
            try await serve(RawConnection(input: Input(stream).body, output: writer))
        }
    }
}
