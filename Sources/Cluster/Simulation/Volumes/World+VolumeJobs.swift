import Execution
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The work of moves, backups and restores, as the daemon's `VolumeJobRunner` does it, and the containers' writes.
extension World {
    mutating func begin(_ operation: VolumeOperation, on node: Int) {
        // A source that is asked for data looks for new orders.
        if operation.action == .move { wake(Set(operation.volumes.compactMap(\.source)), from: node) }
        let end: VolumeHappening = .passEnds(node: node, boot: nodes[node].boot, operation)
        schedule(.volumes(end), after: milliseconds(100...900))
    }

    /// A pass reads its data when it ends.
    mutating func work(on operation: VolumeOperation, at node: Int) throws(Violation) -> VolumeStepResult {
        if plan.hasFaults, !isCalm, chance(80) { return VolumeStepResult(error: "no space left on device") }
        var result = VolumeStepResult()
        for item in operation.volumes where result.error == nil {
            if nodes[node].volumeDisk.staging[operation.id]?[item.name]?.isComplete == true { continue }
            switch operation.action {
            case .move: result.error = try pull(item, in: operation, to: node)
            case .restore: result.error = restore(item, in: operation, on: node)
            case .backup: try backUp(item, in: operation, on: node, into: &result)
            case .verify: result.check = .health
            }
        }
        return result
    }

    private mutating func pull(
        _ item: VolumeOperation.Item, in move: VolumeOperation, to node: Int
    ) throws(Violation) -> String? {
        let isFinal: Bool = move.phase == .finishing
        guard let source = item.source.flatMap(index(of:)), nodes[source].isUp, !network.isCut(source, node),
            !network.isCut(node, source)
        else { return "the source does not answer" }
        let order: VolumeOperation? = nodes[source].volumeAgent.orders.outgoing.first { $0.id == move.id }
        guard let order, !isFinal || order.phase == .finishing else { return "the source has no order to send it" }
        guard var data = data(of: item, on: source) else { return "the source does not have the current copy" }
        if hasWriter(item.name, on: node) { return "a container writes to it on the target" }
        if isFinal {
            try requireStopped(item, in: move, on: source)
            if hasWriter(item.name, on: source) { return "a container writes to it on the source" }
            volumes.check.noteMove(of: item, by: move.id)
            if plan.worldMutations.contains(.skipsFinalPass) {
                data = nodes[node].volumeDisk.staging[move.id]?[item.name]?.data ?? []
            }
        }
        nodes[node].volumeDisk.staging[move.id, default: [:]][item.name] = .init(data: data, isComplete: isFinal)
        try writeToVolumes(on: source)
        return nil
    }

    private mutating func restore(_ item: VolumeOperation.Item, in restore: VolumeOperation, on node: Int) -> String? {
        if item.source != restore.node, hasWriter(item.name, on: node) { return "a container writes to it" }
        guard let data = volumes.check.restore(restore.restore?.snapshot, as: item.name, by: restore.id) else {
            return "there is no such snapshot"
        }
        nodes[node].volumeDisk.staging[restore.id, default: [:]][item.name] = .init(data: data, isComplete: true)
        return nil
    }

    private mutating func backUp(
        _ item: VolumeOperation.Item, in backup: VolumeOperation, on node: Int, into result: inout VolumeStepResult
    ) throws(Violation) {
        guard let data = data(of: item, on: node) else { return result.error = "the node does not have the copy" }
        if backup.phase == .finishing { try requireStopped(item, in: backup, on: node) }
        guard backup.nextPhase == .completed else { return }
        result.snapshots[item.name] = .init(id: volumes.check.save(data, of: item.name), bytes: Int64(data.count))
    }

    private func data(of item: VolumeOperation.Item, on node: Int) -> [Int]? {
        nodes[node].volumeDisk.volumes[item.name].flatMap { $0.marker?.copy == item.copy ? $0.data : nil }
    }

    private func hasWriter(_ name: String, on node: Int) -> Bool {
        users(of: name, on: node).contains { container in
            container.info.state == .running
                && container.info.request?.spec.mounts?.contains { $0.source == name && $0.readOnly == true } != true
        }
    }

    /// The node would refuse the pass, but the planner must not rely on that.
    private func requireStopped(
        _ item: VolumeOperation.Item, in operation: VolumeOperation, on node: Int
    ) throws(Violation) {
        guard checker.truth.volumes.operation(id: operation.id)?.phase == .finishing else { return }
        for container in users(of: item.name, on: node) where container.info.state == .running {
            guard !container.volumes.isEmpty, checker.truth.tasks[container.task] != nil else { continue }
            throw Violation(text: "a task runs during the final pass of volume \(item.name)")
        }
    }

    // MARK: Writes

    /// Checks what a container finds on its tracked volumes.
    mutating func startWriting(_ id: String, on node: Int) throws(Violation) {
        guard let task = nodes[node].containers[id]?.task else { return }
        let claims: [VolumeClaim] = (try? mountedClaims(of: task, on: node)) ?? []
        for claim in claims + (try unclaimedVolumes(of: id, on: node, beside: claims)) {
            guard let directory = nodes[node].volumeDisk.volumes[claim.name] else { continue }
            try volumes.check.checkAlone(task, with: claim, on: node, in: self)
            try volumes.check.start(on: directory.data, as: claim)
            nodes[node].containers[id]?.volumes.append((claim, directory.id))
        }
        let (host, store): (SimulatedNode, ObjectStore) = (nodes[node], checker.truth)
        if let container = host.containers[id] {
            try volumes.verdicts.start(container, on: host, in: store)
            var homes: HomeCheck = volumes.homes
            try homes.start(container, on: node, in: self)
            volumes.homes = homes
        }
        try writeToVolumes(on: node)
    }

    /// A one-off command means its service's data, whether or not it has a claim.
    private func unclaimedVolumes(of id: String, on node: Int, beside claims: [VolumeClaim]) throws(Violation)
        -> [VolumeClaim]
    {
        guard let container = nodes[node].containers[id], container.assigned?.options.runOf != nil else { return [] }
        var found: [VolumeClaim] = []
        for mount in container.info.request?.spec.mounts ?? [] where mount.readOnly != true {
            guard let record = checker.truth.volumes[mount.source ?? ""], record.hasData,
                record.name.hasPrefix(VolumeWorkload.volumePrefix), !claims.contains(where: { $0.name == record.name })
            else { continue }
            guard nodes[node].volumeDisk.volumes[record.name]?.marker?.copy == record.copy else {
                throw Violation(text: "\(container.info.name) writes to another copy of volume \(record.name)")
            }
            found.append(record.claim)
        }
        return found
    }

    /// Each running container of the node writes once.
    mutating func writeToVolumes(on node: Int) throws(Violation) {
        guard !nodes[node].volumeDisk.isEmpty else { return }
        for (_, container) in nodes[node].containers.sorted(by: { $0.key < $1.key })
        where container.info.state == .running {
            try writeToMounts(of: container, on: node)
            let written: [Int?] = nodes[node].volumeDisk.mounts[container.info.id]?.map(\.directory) ?? []
            for (claim, directory) in container.volumes where !written.contains(directory) {
                let current: VolumeDisk.Directory? = nodes[node].volumeDisk.volumes[claim.name]
                let mounts: [Mount] = container.info.request?.spec.mounts ?? []
                guard !mounts.contains(where: { $0.source == claim.name && $0.readOnly == true }) else { continue }
                guard current?.id == directory, let copy = current?.marker?.copy else { continue }
                let write: Int = try volumes.check.write(to: copy, of: claim.name, by: container.task, checker.truth)
                nodes[node].volumeDisk.volumes[claim.name]?.data.append(write)
            }
        }
    }
}
