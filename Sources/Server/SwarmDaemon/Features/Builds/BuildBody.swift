import BuildPlanning
import DockerAPI
import EngineHTTP
import NIOCore
import SwarmCore
import Synchronization

/// The body of a build request. Its secrets stay in memory, and only the rest is unpacked.
struct BuildBody {
    let secrets: BuildSecrets
    let context: AsyncThrowingStream<[UInt8], any Error>

    init(_ body: RequestBody, hasSecrets: Bool) async throws {
        guard hasSecrets else {
            (secrets, context) = (BuildSecrets(), EngineRoutes.bytes(of: body))
            return
        }
        let parts = body.makeAsyncIterator()
        var preamble = SecretPreamble()
        var rest: [UInt8]?
        while rest == nil {
            guard let part = try await parts.next() else { throw SecretPreamble.malformed }
            rest = try preamble.receive(part.readableBytesView)
        }
        let first = Mutex(rest.flatMap { $0.isEmpty ? nil : ByteBuffer(bytes: $0) })
        secrets = preamble.secrets
        context = EngineRoutes.bytes(
            of: RequestBody {
                if let part = first.withLock({ $0.take() }) { return part }
                return try await body.makeAsyncIterator().next()
            })
    }
}
