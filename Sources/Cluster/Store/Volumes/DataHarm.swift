/// One way in which a change lets tasks start without their data. It needs the user's consent.
package struct DataHarm: Sendable, Equatable {
    package let service: String
    /// What the label that consents has to name: a volume, a node's path, or an unnamed volume's path in the container.
    package let key: String
    /// A whole statement, without a full stop.
    package let text: String
    /// Whether the daemon refuses it also for a client that has not asked for the check.
    package let isGrave: Bool
    /// The named volume whose data is left, and the one that takes its place.
    var source: String?
    var replacement: String?

    /// The volumes whose contents may show that there is no harm.
    package var volumes: [String] { [source, replacement].compactMap(\.self) }
}

/// What the nodes have found in some volumes. The records do not tell an empty one, nor one that a user has filled.
package struct VolumeContents: Sendable {
    package var filled: Set<String> = []
    package var empty: Set<String> = []

    package init() {}

    package func disproves(_ harm: DataHarm) -> Bool {
        harm.source.map(empty.contains) == true || harm.replacement.map(filled.contains) == true
    }
}
