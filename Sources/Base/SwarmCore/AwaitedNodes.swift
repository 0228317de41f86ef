/// The nodes that were away when all others moved to a new root. The former root vouches for them alone.
///
/// The list is a line before the roots' PEM blocks, so it reaches every node and disk together with the roots.
package struct AwaitedNodes: Sendable, Hashable, Codable {
    private static let prefix = "swarmd awaited nodes: "
    private static let managerSuffix = ":manager"

    /// By ID: whether the node is a manager.
    package var nodes: [String: Bool]

    package init(_ nodes: [String: Bool]) { self.nodes = nodes }

    /// Nil if the text has no such line.
    package init?(pem: [UInt8]) {
        guard pem.starts(with: Self.prefix.utf8) else { return nil }
        let line = pem.dropFirst(Self.prefix.utf8.count).prefix { $0 != UInt8(ascii: "\n") }
        nodes = [:]
        for word in String(decoding: line, as: UTF8.self).split(separator: " ") {
            nodes[String(word.prefix { $0 != ":" })] = word.hasSuffix(Self.managerSuffix)
        }
    }

    package var line: String {
        Self.prefix + nodes.map { $0.key + ($0.value ? Self.managerSuffix : "") }.sorted().joined(separator: " ") + "\n"
    }

    enum CodingKeys: String, CodingKey { case nodes = "Nodes" }
}
