import SwarmModel

/// A container's writable mount, and what its node has seen there. It is a part of the container's record.
struct SimulatedMount {
    var finding: MountFinding
    /// This is the ID of a volume's directory, and nil for a host folder.
    var directory: Int?
    /// The node has made the unnamed volume for this container.
    var isNew: Bool = false
    /// The container lets so many occasions pass before its first write.
    var idleRounds: Int = 0

    /// A node says nothing of a named volume without a database.
    var isReported: Bool { finding.place != .volume || finding.database != nil }
}

extension [SimulatedMount] {
    var findings: [MountFinding] { filter(\.isReported).map(\.finding) }
}
