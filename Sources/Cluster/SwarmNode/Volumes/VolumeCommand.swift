package import SwarmCore
package import SwarmModel

/// A request about tracked volumes. The leader carries it out against its own state.
///
/// It travels as the creation of a resource of this kind. No such resource is stored. A command that starts an
/// operation is answered with the operation's ID.
package enum VolumeCommand: ResourcePayload, Equatable {
    package static let kind: String = "volume-command"

    /// Moves the volume, and those that share tasks with it.
    case move(volume: String, to: ObjectID)
    /// Backs up the volume, and those that share tasks with it. What is nil comes from their services' labels.
    case backup(volume: String, target: String?, mode: BackupMode?, command: String?)
    /// Without a node, it is the volume's own, or one that suits its services. `stack` is that of the saved data.
    case restore(volume: String, from: VolumeOperation.Restore, node: ObjectID?, stack: String?)
    /// Gives up the data. The next task starts on a new volume, on the node or on any.
    case startEmpty(volume: String, node: ObjectID?)
    /// Makes what the node has under this name the current copy.
    case adopt(volume: String, node: ObjectID, stack: String?)
    /// Records a volume that a manager has found on a node. Does nothing if it has a record.
    case track(volume: String, node: ObjectID, stack: String?)
    case cancel(operation: ObjectID)
    case setLossPolicy(VolumeLossPolicy)
    /// Only the daemon sends it.
    case report(node: ObjectID, VolumeReport)

    package func validate() {}

    /// Nil for a request about anything else.
    package init?(_ request: ControlRequest) {
        guard case .resource(.create(let spec)) = request, spec.kind == Self.kind,
            let command = try? spec.payload(as: Self.self)
        else { return nil }
        self = command
    }

    package func request() throws(SwarmError) -> ControlRequest {
        .resource(.create(try CustomResourceSpec(name: "volumes", self)))
    }

    /// Nil for what the daemon does by itself.
    package var auditAction: String? {
        switch self {
        case .move: "volume.move"
        case .backup: "volume.backup"
        case .restore: "volume.restore"
        case .startEmpty: "volume.start-empty"
        case .adopt: "volume.adopt"
        case .cancel: "volume.cancel"
        case .setLossPolicy: "swarm.update"
        case .track, .report: nil
        }
    }
}
