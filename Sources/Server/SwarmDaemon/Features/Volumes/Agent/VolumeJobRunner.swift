import ContainerdRuntime
import HostSystem
import SwarmCore
import SwarmModel
import VolumeEngines

/// Does this node's work for one phase of an operation. Any phase can be repeated.
struct VolumeJobRunner: Sendable {
    typealias Progress = @Sendable (VolumeProgress) -> Void

    let keeper: LocalVolumeKeeper
    let transfer: VolumeTransfer
    let backups: VolumeBackupRunner
    let room: VolumeRoom

    private var copies: VolumeCopies { keeper.copies }

    func run(_ job: VolumeJob, progress: @escaping Progress) async -> VolumeStepResult {
        await room.watching(job.operation) { await work(on: job, progress) }
    }

    private func work(on job: VolumeJob, _ progress: @escaping Progress) async -> VolumeStepResult {
        do throws(SwarmError) {
            switch job.operation.action {
            case .move:
                for item in job.operation.volumes { try await pull(item, job, progress) }
                // The volumes may have grown meanwhile, and the tasks are about to stop.
                for item in job.operation.volumes where job.operation.phase == .preparing {
                    try await pull(item, job, onlyMeasures: true, progress)
                }
            case .verify: return try await backups.verify(job, progress: progress)
            case .restore:
                for item in job.operation.volumes where !copies.isStaged(item.name, by: job.operation.id) {
                    try await backups.pools.restores.run(job.operation, progress) { () throws(SwarmError) in
                        try await restore(item.name, job, progress)
                    }
                }
            case .backup: return try await backups.backUp(job, sources(of: job.operation), progress: progress)
            }
            return VolumeStepResult()
        } catch { return VolumeStepResult(error) }
    }

    /// The source's side of a move: what the target may read.
    func offer(_ request: VolumeTransfer.Request, in move: VolumeOperation) async throws(SwarmError)
        -> VolumeTransfer.Offer
    {
        guard let item = move.volumes.first(where: { $0.name == request.volume }) else {
            throw SwarmError(.permissionDenied, "the move \(move.id) does not include volume \(request.volume)")
        }
        let directory: String = try await keeper.source(item)
        try await keeper.requireNoWriter(of: item.name, exceptTasks: request.pass == .first)
        return VolumeTransfer.Offer(
            directory: directory, metadata: try ClusterCall.encode(copies.labels(of: item.name)))
    }

    private func pull(
        _ item: VolumeOperation.Item, _ job: VolumeJob, onlyMeasures: Bool = false, _ progress: @escaping Progress
    )
        async throws(SwarmError)
    {
        let (id, source): (ObjectID, ObjectID) = (job.operation.id, item.source ?? "")
        // The commit may be on its way, and the tasks have been stopped ever since that pass.
        guard !copies.isStaged(item.name, by: id) else { return }
        let pass: Rsync.Pass = job.operation.phase == .preparing ? .first : .final
        try await keeper.requireReplaceable(item.name, exceptTasks: pass == .first)
        let directory: String = try await prepareStaging(of: item.name, by: id)
        let prepare: VolumeTransfer.Preparation = { size throws(SwarmError) in
            if pass == .first {
                try await room.reserveCopy(of: size ?? TreeSize(), in: directory, for: job.operation, progress)
            }
            return try await room.rsync(into: directory, for: job.operation)
        }
        let metadata: [UInt8] = try await transfer.pull(
            .init(operation: id, volume: item.name, pass: pass, onlyMeasures: onlyMeasures), from: source,
            address: job.sourceAddresses[source],
            into: directory, prepare: prepare, progress: progress)
        guard !onlyMeasures else { return }
        let labels: [String: String] = try ClusterCall.decode([String: String].self, metadata)
        // After the first pass too, so that little is left to write while the tasks are stopped.
        try await BlockingWork.run { [copies] () throws(SwarmError) in
            try DiskSync.tree(directory)
            if pass == .final { try copies.completeStaging(of: item.name, by: id, labels: labels) }
        }
    }

    private func restore(_ name: String, _ job: VolumeJob, _ progress: @escaping Progress) async throws(SwarmError) {
        let id: ObjectID = job.operation.id
        try await keeper.requireReplaceable(name, exceptTasks: true)
        try await BlockingWork.run { [copies] () throws(SwarmError) in
            try copies.discardStaging(by: id)
            copies.emptyTrash()
        }
        let directory: String = try await prepareStaging(of: name, by: id)
        if let wanted = job.operation.restore?.oldCopy {
            guard
                let old = copies.oldCopies().first(where: {
                    $0.id == wanted && $0.name == job.operation.restore?.volume
                })
            else { throw SwarmError(.notFound, "this node has no old copy \(wanted). See `swarmctl volume status`") }
            let size: TreeSize? = try await BlockingWork.run { TreeSize.of(old.path) }
            try await room.reserve(size ?? TreeSize(), in: directory, for: job.operation, progress)
            try await Rsync().copy(old.path, to: directory, .final, progress: progress)
        } else {
            try await backups.restore(job, into: directory, progress: progress)
        }
        try await BlockingWork.run { [copies] () throws(SwarmError) in
            try DiskSync.tree(directory)
            let own: [String: String] = copies.labels(of: name)
            try copies.completeStaging(of: name, by: id, labels: own.isEmpty ? job.labels : own)
        }
    }

    private func sources(of backup: VolumeOperation) async throws(SwarmError) -> [VolumeBackupRunner.Source] {
        var sources: [VolumeBackupRunner.Source] = []
        for item in backup.volumes {
            let stack: String? = backup.stack ?? copies.labels(of: item.name)[StackLabel.namespace]
            sources.append(.init(name: item.name, directory: try await keeper.source(item), stack: stack))
        }
        return sources
    }

    private func prepareStaging(of name: String, by id: ObjectID) async throws(SwarmError) -> String {
        try await BlockingWork.run { [copies] () throws(SwarmError) in try copies.prepareStaging(of: name, by: id) }
    }
}
