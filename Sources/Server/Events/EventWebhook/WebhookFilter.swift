/// One term of `--webhook-events`: `TYPE` or `TYPE.ACTION`, and optionally `:ATTRIBUTE=VALUE`.
package struct WebhookFilter: Sendable, Equatable {
    package static let types: [String] = ["service", "node", "network", "secret", "config", "volume"]
    /// Every type but `volume` has these.
    private static let changes: [String] = ["create", "update", "remove"]
    /// Only services have these.
    private static let serviceActions: [String] = ["run", "autoscale", "rebalance", "primary", "fence"]

    private let type: String
    private let action: String?
    private let attribute: String?
    private let value: String?

    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let names: [Substring] = parts[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let pair: [Substring] = parts.dropFirst().first?.split(separator: "=", maxSplits: 1) ?? []
        (type, action) = (String(names[0]), names.dropFirst().first.map(String.init))
        (attribute, value) = (pair.first.map(String.init), pair.dropFirst().first.map(String.init))
        let actions: [String] =
            type == "volume" ? VolumeEvent.actions : Self.changes + (type == "service" ? Self.serviceActions : [])
        guard Self.types.contains(type), action.map(actions.contains) ?? true, parts.count == 1 || pair.count == 2
        else { return nil }
    }

    package func matches(type: String, action: String, attributes: [String: String]) -> Bool {
        type == self.type && action == self.action ?? action && attribute.map { attributes[$0] == value } ?? true
    }
}
