import FoundationEssentials
package import NIOHTTP1

extension Response {
    /// The answer of one of our own routes, as JSON with sorted keys.
    package static func report(_ value: some Encodable, _ status: HTTPResponseStatus = .ok) throws -> Response {
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return .json(status, bytes: Array(try encoder.encode(value)))
    }
}
