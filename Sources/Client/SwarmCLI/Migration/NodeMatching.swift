import SwarmCore
import SwarmModel

/// Pairs the source's nodes with the target's by host name.
struct NodeMatching {
    /// The source's nodes, without the stale entries of machines that joined again.
    let sourceNodes: [Node]
    /// The target's node, by the ID of the source's.
    private var counterparts: [String: Node] = [:]
    private let renamed: [String: String]

    init(source: [Node], target: [Node], renamed: [String: String]) throws(SwarmError) {
        self.renamed = renamed
        sourceNodes = Self.current(source)
        let candidates = Self.current(target)
        for (old, new) in renamed.sorted(by: { $0.key < $1.key }) {
            guard source.contains(where: { $0.hostName == old }) else {
                throw SwarmError(.notFound, "--node \(old)=\(new): the source has no node named \(old)")
            }
            guard candidates.count(where: { $0.hostName == new }) == 1 else {
                throw SwarmError(.notFound, "--node \(old)=\(new): this swarm must have exactly one node named \(new)")
            }
        }
        for node in sourceNodes {
            let found = candidates.filter { $0.hostName == renamed[node.hostName] ?? node.hostName }
            let isUnique = sourceNodes.count { $0.hostName == node.hostName } == 1
            if found.count == 1, isUnique { counterparts[node.id] = found[0] }
        }
    }

    func counterpart(of node: Node) -> Node? { counterparts[node.id] }

    /// The constraint for the target's nodes. Returns nil if it names a node ID that has no counterpart.
    func translate(constraint text: String) -> String? {
        guard let constraint = try? PlacementConstraint(text) else { return text }
        let prefix = constraint.key + (constraint.isEqual ? "==" : "!=")
        switch constraint.key.lowercased() {
        case "node.id":
            if let node = counterparts[constraint.value.lowercased()] { return prefix + node.id }
            return constraint.isEqual ? nil : text
        case "node.hostname":
            return renamed.first { $0.key.lowercased() == constraint.value.lowercased() }.map { prefix + $0.value }
                ?? text
        default: return text
        }
    }

    private static func current(_ nodes: [Node]) -> [Node] {
        let alive = Set(nodes.filter { $0.status.state != "down" }.map(\.hostName))
        return nodes.filter { $0.status.state != "down" || !alive.contains($0.hostName) }
            .sorted { ($0.hostName, $0.id) < ($1.hostName, $1.id) }
    }
}

extension Node {
    var hostName: String { description.hostname ?? id }

    /// Whether a node of another swarm runs on this node's machine.
    func isSameMachine(as other: Node) -> Bool { hostName == other.hostName && status.addr == other.status.addr }
}
