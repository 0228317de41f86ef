package import NIOCore
import NIOHTTP1

extension RequestBody {
    /// How long a JSON body may take to arrive.
    private static let arrivalTimeout: Duration = .seconds(600)
    /// Until it has a place, a body may take this much.
    private static let unreservedBytes: Int = 16 << 10

    /// A JSON body that is safe to decode. It counts in its caller's share of memory until the handler returns.
    package func collect(upTo limit: Int, remedy: String = "send less in one request") async throws -> ByteBuffer {
        let end: ContinuousClock.Instant = .now + Self.arrivalTimeout
        var hasPlace: Bool = false
        let text: ByteBuffer = try await collect(upTo: limit, remedy: remedy) { expected in
            guard ContinuousClock.now < end else {
                throw APIError(.requestTimeout, "the request's body took more than 10 minutes: use a faster link")
            }
            guard !hasPlace, expected > Self.unreservedBytes else { return }
            try await account?.willReceive(declaredBytes.flatMap { $0 >= expected ? $0 : nil } ?? limit)
            hasPlace = true
        }
        let weight: Int = try JSONWeight.of(text)
        try await account?.willDecode(text.readableBytes, weight: weight)
        return text
    }

    /// A body of another type, for a route that itself limits how many it reads at a time.
    package func collectBytes(upTo limit: Int) async throws -> ByteBuffer {
        try await collect(upTo: limit, remedy: "check that it is the right file") { _ in }
    }

    private func collect(upTo limit: Int, remedy: String, willHold: (Int) async throws -> Void) async throws
        -> ByteBuffer
    {
        func require(_ bytes: Int) async throws {
            guard bytes <= limit else {
                throw APIError(.payloadTooLarge, "request body too large: the limit is \(limit) bytes, so \(remedy)")
            }
            try await willHold(bytes)
        }
        try await require(declaredBytes ?? 0)
        watch?.allow(BodyWatch.buffered)
        var all = ByteBuffer()
        all.reserveCapacity(declaredBytes ?? 0)
        for try await part in self {
            try await require(all.readableBytes + part.readableBytes)
            all.writeImmutableBuffer(part)
        }
        return all
    }
}
