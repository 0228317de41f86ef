package import SwarmCore
package import SwarmModel

/// Keeps `swarm upgrade` from starting this release beside nodes that it cannot work with.
package enum UpgradeFloor {
    /// The release that has ``FeatureLevel/floor``, and works beside the ones before it.
    private static let release = "0.5"

    /// Why the package must not be installed on any of the swarm's nodes, or nil if it may.
    ///
    /// `features` is the answer to `GET /swarmd/features`, or nil if the manager lacks that route.
    package static func obstacle(to package: DebianPackage, among nodes: [Node], features: JSONValue?) -> String? {
        guard !package.version.hasPrefix(release + ".") else { return nil }
        let entries: [JSONValue] = features?["Nodes"]?.elements ?? []
        let old: [Node] = nodes.filter { node in
            let entry: JSONValue? = entries.first { $0["ID"]?.text == node.id }
            guard let level = entry?["Level"].flatMap({ UInt32($0.compact) }) else {
                // Every release below the floor calls itself 0.1 to 0.4.
                return (1...4).contains { UpgradeOrder.version(of: node).hasPrefix("0.\($0).") }
            }
            return FeatureLevel(rawValue: level) < .floor
        }
        guard !old.isEmpty else { return nil }
        let names: [String] = old.map { UpgradeOrder.name(of: $0) + ($0.status.state == "down" ? " (down)" : "") }
        let hasDownNode: Bool = old.contains { $0.status.state == "down" }
        return "cannot upgrade to \(package.version), because these nodes run a release before \(release) (a feature "
            + "level below \(FeatureLevel.floor)): \(names.sorted().joined(separator: ", ")).\n"
            + "Upgrade to \(release) first, with the package of \(release), or stop all nodes and start this release "
            + "on their data."
            + (hasDownNode ? " Remove a node that is gone for good with `swarmctl node rm`." : "")
    }
}
