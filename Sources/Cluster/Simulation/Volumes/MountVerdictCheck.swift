import Ports
import Store
import SwarmCore
import SwarmModel

/// Checks that each mount's verdict says what happens to its data.
struct MountVerdictCheck {
    /// The storage that a container finds at a path.
    private enum Storage: Equatable {
        /// ``VolumeDataCheck`` makes sure that it has every acknowledged write.
        case trackedCopy
        case directory(node: ObjectID, id: Int)
        case server(String)
        case own(task: ObjectID)
    }

    /// What earlier tasks have found, by service and path.
    private var found: [[String]: [(task: ObjectID, node: ObjectID, storage: Storage)]] = [:]
    private(set) var checkedFates: Set<MountVerdict.Fate> = []

    mutating func start(_ container: SimulatedNode.Container, on node: SimulatedNode, in store: ObjectStore)
        throws(Violation)
    {
        guard let task = store.tasks[container.task], let service = store.services[task.serviceID ?? ""],
            VolumeWorkload.owns(service), task.desiredState <= .complete
        else { return }
        for verdict in MountJudge(service, in: store).verdicts(slot: task.slot) {
            guard let mount = container.info.request?.spec.mounts?.first(where: { $0.mountPoint == verdict.path })
            else {
                throw Violation(text: "\(service.spec.name) has a verdict for \(verdict.path), and no mount")
            }
            let (key, storage) = ([service.id, verdict.path], Self.storage(of: mount, in: container, on: node))
            let earlier = found[key, default: []].filter { $0.task != task.id }
            let isTrue: Bool =
                switch verdict.fate {
                case .followsTask: storage == .trackedCopy
                case .eachNode:
                    storage != .trackedCopy && earlier.allSatisfy { ($0.storage == storage) == ($0.node == node.id) }
                case .shared: storage != .trackedCopy && earlier.allSatisfy { $0.storage == storage }
                case .lostWithTask: earlier.allSatisfy { $0.storage != storage }
                }
            guard isTrue else {
                throw Violation(
                    text: "\(verdict.subject) is judged \(verdict.fate), but \(task.containerName) finds \(storage)")
            }
            found[key, default: []].append((task.id, node.id, storage))
            checkedFates.insert(verdict.fate)
        }
    }

    /// A scheduled backup saves exactly those of its task's volumes whose verdicts promise that.
    static func checkBackups(from before: ObjectStore, to after: ObjectStore) throws(Violation) {
        for backup in after.volumes.activeOperations where before.volumes.operation(id: backup.id) == nil {
            guard let service = after.services[backup.backup?.service ?? ""], VolumeWorkload.owns(service) else {
                continue
            }
            let slot: Int? = backup.names.flatMap(after.volumes.users(of:)).first { $0.service == service.id }?.slot
            guard BackupCoverage(after).slots(of: service).contains(slot ?? 1) else { continue }
            for verdict in MountJudge(service, in: after).verdicts(slot: slot) {
                guard let record = after.volumes[verdict.source], record.node == backup.node, !record.isMissing,
                    before.volumes[record.name]?.hasData == true,
                    verdict.backup.isScheduled != backup.names.contains(record.name)
                else { continue }
                throw Violation(text: "\(verdict.subject) is \(verdict.backupText), but a backup saves \(backup.names)")
            }
        }
    }

    private static func storage(of mount: Mount, in container: SimulatedNode.Container, on node: SimulatedNode)
        -> Storage
    {
        guard let name = mount.source, !name.isEmpty else { return .own(task: container.task) }
        if container.volumes.contains(where: { $0.claim.name == name }) { return .trackedCopy }
        return node.volumeDisk.volumes[name].map { .directory(node: node.id, id: $0.id) } ?? .server(name)
    }
}
