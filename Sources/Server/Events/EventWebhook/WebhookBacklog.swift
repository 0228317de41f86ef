/// A page of one manager's queue, for a new leader that may have missed events while it was down.
package struct WebhookBacklog: Sendable, Codable {
    /// A page ends with the message that reaches this size.
    static let pageBytes: Int = 256 << 10

    struct Item: Sendable, Codable {
        var id: String
        var index: UInt64
        var json: String

        init(_ message: WebhookMessage) {
            (id, index, json) = (message.id, message.index, String(decoding: message.body, as: UTF8.self))
        }

        var message: WebhookMessage { WebhookMessage(id: id, index: index, body: Array(json.utf8)) }
    }

    /// The highest index that the manager knows to be finished.
    var finished: UInt64
    var items: [Item] = []

    package var count: Int { items.count }
}
