import LibCrypto
import SwiftProtobuf

/// Lets one build of a client start from another, as with Compose's `service:` contexts.
///
/// The client takes the graph of the one's result, and hands it back as an input of the other. So the graph has a
/// single source, which names the build.
enum BuildLink {
    static func result(of reference: String) throws -> WireFrontendResult {
        func encoded(_ operation: WireOperation) throws -> [UInt8] { try operation.serializedBytes() }
        let source: [UInt8] = try encoded(.with { $0.source.name = reference })
        let digest: String = SHA256.digest(of: source)
        let end: [UInt8] = try encoded(.with { $0.inputs = [.with { $0.name = digest }] })
        let graph: WireGraph = .with {
            ($0.operations, $0.facts) = ([.init(source), .init(end)], [digest: WireEmpty()])
        }
        return .with { $0.result.image = .with { ($0.id, $0.graph) = (reference, graph) } }
    }

    static func reference(in graph: WireGraph) -> String? {
        graph.operations.compactMap { try? WireOperation(serializedBytes: $0) }.first(where: \.hasSource)?.source.name
    }
}
