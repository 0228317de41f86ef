package import Store
import SwarmCore
package import SwarmModel

/// A ``LeaderCommand`` about tracked volumes.
package enum VolumeCommand: ResourcePayload, Equatable {
    package static let kind: String = "volume-command"

    /// One volume of ``restoreAll(_:stack:)``.
    package struct Part: Sendable, Equatable, Codable {
        package var source: VolumeOperation.Restore
        package var node: ObjectID?

        package init(_ source: VolumeOperation.Restore, node: ObjectID?) { (self.source, self.node) = (source, node) }

        /// The ID of a part's operation. The first one's is the batch's own.
        package static func id(at index: Int, in batch: ObjectID) -> ObjectID {
            index == 0 ? batch : "\(batch)-\(index)"
        }
    }

    /// Moves the volume, and those that share tasks with it.
    case move(volume: String, to: ObjectID)
    /// Backs up the volume, and those that share tasks with it. What is nil comes from their services' labels.
    case backup(volume: String, target: String?, mode: BackupMode?, command: String?, usesStaging: Bool? = nil)
    /// Without a node, it is the volume's own, or one that suits its services. `stack` is that of the saved data.
    case restore(volume: String, from: VolumeOperation.Restore, node: ObjectID?, stack: String?)
    /// Restores all of these volumes, or none.
    case restoreAll([Part], stack: String)
    /// What is nil comes from the labels of the volume's service.
    case verify(VolumeOperation.Restore, node: ObjectID?, command: String?, timeoutNanoseconds: Int64?)
    /// Lets the shorter retentions of the volume's series apply.
    case confirmRetention(volume: String)
    /// Gives up the data. The next task starts on a new volume, on the node or on any.
    case startEmpty(volume: String, node: ObjectID?)
    /// Makes what the node has under this name the current copy.
    case adopt(volume: String, node: ObjectID, stack: String?)
    /// Records a volume that a manager has found on a node. Does nothing if it has a record.
    case track(volume: String, node: ObjectID, stack: String?)
    /// The same for data on several nodes, or only on nodes that its service cannot use.
    case noteCandidates(volume: String, nodes: [ObjectID], stack: String?)
    /// Records the nodes that have a volume whose data lies elsewhere.
    case noteMounted(MountedVolume)
    case cancel(operation: ObjectID)
    case setLossPolicy(VolumeLossPolicy)
    /// Only the daemon sends it.
    case report(node: ObjectID, VolumeReport)

    package func validate() {}

    /// Nil for what the daemon does by itself.
    package var auditAction: String? {
        switch self {
        case .move: "volume.move"
        case .backup: "volume.backup"
        case .restore, .restoreAll: "volume.restore"
        case .verify: "volume.verify"
        case .confirmRetention: "volume.confirm-retention"
        case .startEmpty: "volume.start-empty"
        case .adopt: "volume.adopt"
        case .cancel: "volume.cancel"
        case .setLossPolicy: "swarm.update"
        case .track, .noteCandidates, .noteMounted, .report: nil
        }
    }

}
