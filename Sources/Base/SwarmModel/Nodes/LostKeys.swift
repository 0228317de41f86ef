/// Records that a removed machine may have the root's key. The record ends with that root.
package struct LostKeys: Sendable, Hashable, Codable {
    private static let maximumNamed = 8

    /// The names of the latest such machines.
    package var nodes: [String]
    /// The public key of the newest root that they knew. It is nil until the leader has replaced the join tokens.
    package var issuerKey: String?

    package init(node: String, after earlier: LostKeys?) {
        nodes = Array(((earlier?.nodes ?? []) + [node]).suffix(Self.maximumNamed))
    }

    enum CodingKeys: String, CodingKey { case nodes = "Nodes", issuerKey = "IssuerKey" }
}

extension Node {
    /// Whether the node was a manager, and is not known to have erased that state.
    package var isLostManager: Bool { mayHoldKeys == true && !status.hasLeft }

    package mutating func demote() {
        if spec.role == "manager" { mayHoldKeys = true }
        spec.role = "worker"
    }
}
