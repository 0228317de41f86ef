import APITypes
import EngineHTTP
import FoundationEssentials
import HostSystem
import NIOCore
import NIOHTTP1
import SwarmCore

/// Decodes the bodies of operations, one at a time and on a thread that yields to all others.
actor UploadReader {
    private struct Skipped: Decodable {
        init(from decoder: any Decoder) {}
    }

    static let shared = UploadReader()
    /// Of the bodies that are arriving.
    private static let maximumHeldBytes: Int = 2 * StackUpload.maximumBytes

    private let thread = BlockingThread(niceness: 10)
    private var heldBytes: Int = 0

    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    /// Refuses a body that has other fields than these.
    func read<Body: Decodable & Sendable>(_ request: Request, fields: [String]) async throws -> Body {
        var data = Data()
        defer { heldBytes -= data.count }
        for try await part in request.body {
            guard data.count + part.readableBytes <= StackUpload.maximumBytes else {
                throw APIError(
                    .payloadTooLarge,
                    "the request is larger than \(StackUpload.maximumBytes) bytes: send fewer files, or use swarmctl")
            }
            guard heldBytes < Self.maximumHeldBytes else {
                throw SwarmError(.unavailable, "this manager is receiving other large uploads: try again")
            }
            data.append(contentsOf: part.readableBytesView)
            heldBytes += part.readableBytes
        }
        let known: String = fields.joined(separator: ", ")
        do {
            let given: [String: Skipped] = try JSONDecoder().decode([String: Skipped].self, from: data)
            if let unknown = given.keys.filter({ !fields.contains($0) }).min() {
                throw SwarmError(.invalidArgument, "unknown field \(unknown.prefix(64).debugDescription): use \(known)")
            }
            return try JSONDecoder().decode(Body.self, from: data)
        } catch let error as DecodingError {
            throw SwarmError(.invalidArgument, "invalid JSON: \(error.words(of: "the body"))")
        }
    }
}
