import APITypes
import EngineHTTP
import FoundationEssentials
import HostSystem
import NIOCore
import SwarmCore

/// Decodes the bodies of operations, one at a time and on a thread that yields to all others.
actor UploadReader {
    private struct Skipped: Decodable {
        init(from decoder: any Decoder) {}
    }

    static let shared = UploadReader()

    private let thread = BlockingThread(niceness: 10)

    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    /// Refuses a body that has other fields than these.
    func read<Body: Decodable & Sendable>(_ request: Request, fields: [String]) async throws -> Body {
        let remedy: String = "send fewer files, or use swarmctl"
        let data = Data(
            try await request.body.collect(upTo: StackUpload.maximumBytes, remedy: remedy).readableBytesView)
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
