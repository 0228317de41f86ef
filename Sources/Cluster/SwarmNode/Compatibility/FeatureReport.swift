package import Store
import SwarmCore
package import SwarmModel

/// The body of `GET /swarmd/features`.
package struct FeatureReport: Sendable, Encodable {
    package struct Entry: Sendable, Encodable {
        package var id: ObjectID
        package var hostname: String
        package var state: String
        package var level: FeatureLevel

        enum CodingKeys: String, CodingKey { case id = "ID", hostname = "Hostname", state = "State", level = "Level" }
    }

    package var level: FeatureLevel
    package var levelInUse: FeatureLevel
    /// The level of the daemon that answers.
    package var supportedLevel = FeatureLevel.newest
    package var dataFormat = DataFormat.current
    package var nodes: [Entry]
    package var pendingChanges: [PendingChange]

    package init(_ store: ObjectStore, for principal: Principal) {
        (level, levelInUse) = (store.featureLevel, store.featureLevelInUse)
        nodes = store.nodes.sorted.map { node in
            // A node shows the newest level only once a confirmation would accept it.
            let cap: FeatureLevel = node.description.isOfNewestLevel ? node.description.featureLevel : .floor
            return Entry(
                id: node.id, hostname: node.description.hostname ?? "", state: node.status.state,
                level: min(node.description.featureLevel, cap))
        }
        pendingChanges = Exemptions(store, for: principal).changes()
    }

    enum CodingKeys: String, CodingKey {
        case level = "Level", levelInUse = "LevelInUse", supportedLevel = "SupportedLevel"
        case dataFormat = "DataFormat", nodes = "Nodes", pendingChanges = "PendingChanges"
    }
}
