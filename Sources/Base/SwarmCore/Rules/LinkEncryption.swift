/// How an overlay treats two nodes of which one has a public data-path address.
///
/// A swarm that began in clear text takes the steps in this order, each once all nodes have taken the one before. So a
/// node always accepts what its peers send.
package enum LinkEncryption: String, Sendable, Comparable, Codable {
    /// Nodes accept encrypted packets, and still send clear ones.
    case offered
    /// Nodes send encrypted packets, and still accept clear ones.
    case preferred
    case required

    package static func < (left: LinkEncryption, right: LinkEncryption) -> Bool {
        left != right && (left == .offered || right == .required)
    }
}
