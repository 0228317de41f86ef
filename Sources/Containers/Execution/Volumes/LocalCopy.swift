import SwarmCore
package import SwarmModel

/// Says which copy a node's volume is. It is stored beside the data.
package struct VolumeMarker: Sendable, Equatable, Codable {
    package var copy: VolumeCopy
    /// False while a task has only been prepared on it. The node reports only copies that may have data.
    package var hasStarted: Bool

    package init(copy: VolumeCopy, hasStarted: Bool) { (self.copy, self.hasStarted) = (copy, hasStarted) }
}

/// What a node has under a volume's name, and whether that satisfies a claim. No task starts without this check.
package struct LocalCopy: Sendable, Equatable {
    package enum Step: Sendable, Equatable {
        case use
        /// What is there, or else a new volume, becomes the claimed copy.
        case mark
        /// What is there is set aside, and a new volume becomes the claimed copy.
        case replaceWithNew
        /// What is there is set aside, and the staged data takes its place.
        case replaceWithStaged
        /// The reason completes "volume NAME …".
        case refuse(String)
    }

    package var marker: VolumeMarker?
    package var exists: Bool = false
    /// The operations that have staged a complete copy.
    package var staged: Set<ObjectID> = []
    /// The ID of the copy that a user has removed.
    package var removed: String?

    package init() {}

    package func step(for claim: VolumeClaim) -> Step {
        if let marker, marker.copy == claim.copy {
            return exists || !marker.hasStarted ? .use : .refuse("has lost its data directory on this node")
        }
        if let copy = marker?.copy, copy.lineage == claim.copy.lineage, copy.generation > claim.copy.generation {
            return .refuse("is newer on this node (generation \(copy.generation)) than the task expects")
        }
        if staged.contains(claim.copy.id) { return .replaceWithStaged }
        // A user who removes a volume wants a new one.
        if removed == claim.copy.id { return .mark }
        switch claim.origin {
        case .existing: return .mark
        case .failover: return marker == nil ? .mark : .replaceWithNew
        case .empty: return .replaceWithNew
        case .staged, nil:
            guard exists else { return .refuse("is missing on this node") }
            return .refuse("is an older or another copy on this node, not generation \(claim.copy.generation)")
        }
    }
}
