/// A manager's undelivered messages, as they outlast its restart.
package struct SavedWebhookQueue: Sendable, Codable {
    struct Item: Sendable, Codable {
        var message: WebhookBacklog.Item
        /// The time while the daemon is down does not count, so no wrong clock drops a message.
        var secondsWaited: Int64
    }

    /// The log to which the indexes belong.
    package var cluster: String
    package var epoch: UInt64
    var finished: UInt64
    var items: [Item]
}
