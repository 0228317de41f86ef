import Events
import FoundationEssentials
import LibCrypto
import SwarmCore
import SwarmNode

/// The JSON body of an event.
struct WebhookPayload: Encodable {
    private struct Details: Encodable {
        var cluster: String
        var id: String
        var stack: String?
        var attributes: [String: String]
    }

    private var type: String
    private var timestamp: Timestamp
    private var data: Details

    /// The ID is a hash of the index and the body, so every manager computes the same one.
    static func message(for event: SwarmEvent, in cluster: String, index: UInt64) -> WebhookMessage? {
        let payload: WebhookPayload = WebhookPayload(
            type: "\(event.type).\(event.action)", timestamp: event.time,
            data: Details(cluster: cluster, id: event.actorID, stack: event.stack, attributes: event.attributes))
        let encoder: JSONEncoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let body = try? Array(encoder.encode(payload)) else { return nil }
        let hash: String = SHA256.digest(of: Array("\(index).".utf8) + body)
        return WebhookMessage(id: "msg_" + hash.suffix(32), index: index, body: body)
    }
}
