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
        case folder(node: ObjectID)
        /// ``HomeCheck`` makes sure that it has its slot's acknowledged writes.
        case unnamedVolume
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
            VolumeWorkload.owns(service) || HomeWorkload.owns(service), task.desiredState <= .complete
        else { return }
        let program: SimulatedApplication.Program? = container.application?.program
        let declared: [String] = [program?.dataPath].compactMap(\.self)
        let verdicts: [MountVerdict] = MountJudge(service, in: store).verdicts(slot: task.slot, imageVolumes: declared)
        for mount in node.volumeDisk.mounts[container.info.id] ?? []
        where !verdicts.contains(where: { $0.path == mount.finding.path }) {
            throw Violation(text: "\(service.spec.name) has a mount at \(mount.finding.path), and no verdict")
        }
        for verdict in verdicts {
            guard let storage = Self.storage(at: verdict.path, in: container, on: node) else {
                throw Violation(text: "\(service.spec.name) has a verdict for \(verdict.path), and no mount")
            }
            let key: [String] = [service.id, verdict.path]
            // A node's volume may have become a slot's own under another name, or an old copy.
            found[key]?.removeAll { entry in
                guard case .directory(node.id, let id) = entry.storage else { return false }
                return node.volumeDisk.volumes[verdict.source]?.id != id
            }
            let earlier = found[key, default: []].filter { $0.task != task.id }
            let hasFate: Bool =
                switch verdict.fate {
                case .followsTask: storage == .trackedCopy || storage == .unnamedVolume && task.slot != nil
                case .eachNode where storage == .unnamedVolume: task.slot == nil
                case .eachNode:
                    storage != .trackedCopy
                        && earlier.allSatisfy {
                            $0.storage == .trackedCopy || ($0.storage == storage) == ($0.node == node.id)
                        }
                case .shared: storage != .trackedCopy && earlier.allSatisfy { $0.storage == storage }
                case .lostWithTask: earlier.allSatisfy { $0.storage != storage }
                }
            // A spread replica that was placed before its service was scaled down has no claim.
            let isOvertaken: Bool =
                HomeKind(serviceNamed: task.serviceName) == .spread && service.spec.replicas <= 1
                && task.volumeClaims == nil
            let isTrue: Bool =
                (hasFate || isOvertaken) && verdict.boundNode ?? node.id == node.id
                && (verdict.database == nil || verdict.database == program?.database)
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

    private static func storage(at path: String, in container: SimulatedNode.Container, on node: SimulatedNode)
        -> Storage?
    {
        let watched: SimulatedMount? = node.volumeDisk.mounts[container.info.id]?.first { $0.finding.path == path }
        if watched?.finding.place == .unnamed { return .unnamedVolume }
        if watched?.finding.place == .disk { return .folder(node: node.id) }
        guard let mount = container.info.request?.spec.mounts?.first(where: { $0.mountPoint == path }) else {
            return nil
        }
        guard let name = mount.source, !name.isEmpty else { return .own(task: container.task) }
        if container.volumes.contains(where: { $0.claim.name == name }) { return .trackedCopy }
        return node.volumeDisk.volumes[name].map { .directory(node: node.id, id: $0.id) } ?? .server(name)
    }
}
