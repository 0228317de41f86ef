package import APITypes
import SwarmClient
package import SwarmModel

/// What a migration does with each object, and what it leaves to the user.
package struct MigrationPlan: Sendable {
    package enum Kind: String, Sendable { case node, network, config, secret, volume, service }

    package enum Request: Sendable {
        case addLabels(nodeID: String, [String: String])
        case createNetwork(NetworkBody)
        case createConfig(ConfigSpec)
        /// Lets the services that wait for the volume start on that node.
        case adoptVolume(node: String)
        /// The specification is in the form of `PortableService`.
        case createService(ServiceSpec)
    }

    package enum Outcome: Sendable {
        case copy(Request)
        case exists
        /// Not copied, with the reason and the remedy.
        case skip(String)
    }

    package struct Item: Sendable {
        package var kind: Kind
        package var name: String
        package var outcome: Outcome
        /// A service starts no task before these volumes have their data.
        package var awaitedVolumes: [String] = []

        package var isSkipped: Bool { if case .skip = outcome { true } else { false } }

        package var line: String {
            switch outcome {
            case .copy(.addLabels(_, let labels)):
                "label   node \(name): \(labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ", "))"
            case .copy(.adoptVolume(let node)): "adopt   volume \(name) on \(node)"
            case .copy where !awaitedVolumes.isEmpty:
                "create  service \(name), which waits for the data of volume \(MigrationAdvice.list(awaitedVolumes))"
            case .copy: "create  \(kind.rawValue) \(name)"
            case .exists: "exists  \(kind.rawValue) \(name)"
            case .skip(let reason): "skip    \(kind.rawValue) \(name): \(reason)"
            }
        }
    }

    /// In the order of execution: an object comes after those that it needs.
    package var items: [Item] = []
    /// What the user has to do or to check by hand. A step may have several lines.
    package var steps: [String] = []

    mutating func add(_ kind: Kind, _ name: String, _ outcome: Outcome) {
        items.append(Item(kind: kind, name: name, outcome: outcome))
    }
}

/// The user's choices for a migration.
package struct MigrationOptions: Sendable {
    /// With neither stacks nor services, everything is selected.
    package var stacks: Set<String> = []
    package var services: Set<String> = []
    /// Host names in the target, by host name in the source.
    package var nodeNames: [String: String] = [:]
    package var allowsSharedData = false
    package var acceptsDataLoss = false
    package var sendsRegistryAuth = false
    /// False for a saved file, whose tasks may have stopped long ago.
    package var isSourceLive = true

    package init() {}

    var selectsEverything: Bool { stacks.isEmpty && services.isEmpty }

    func selects(labels: [String: String]?) -> Bool {
        selectsEverything || labels?[StackLabel.namespace].map(stacks.contains) == true
    }
}
