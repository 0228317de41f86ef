import ContainerdRuntime
import HostSystem
import Ports
import SwarmCore
import SwarmModel
import Synchronization
import VolumeEngines

/// Makes one backup's snapshots, and then applies its retention.
struct BackupUpload: Sendable {
    let job: VolumeJob
    let settings: VolumeBackupSettings
    let repository: ResticRepository
    let retention: DeferredRetention
    let progress: VolumeBackupRunner.Progress

    func send(from staging: BackupStaging) async throws(SwarmError) -> VolumeStepResult {
        guard await staging.isComplete else {
            throw SwarmError(.failedPrecondition, "the staged copy is gone, or the node has restarted. Try again")
        }
        var result = VolumeStepResult()
        let order: [String] = try await orderTags()
        for source in staging.sources {
            let path: String = staging.path(of: source)
            let bytes: Int64? = try await BlockingWork.run { TreeSize.of(path)?.bytes }
            result.snapshots[source.name] = try await repository.backUp(
                source.name, in: staging.directory, host: job.swarmID, tags: tags(source, bytes: bytes) + order,
                progress: progress)
        }
        result.warning = await applyRetention(after: result)
        return result
    }

    /// Runs the command once for each volume that a task of its service has.
    func dump(
        _ sources: [VolumeBackupRunner.Source], _ runtime: ContainerdRuntimeService
    ) async throws(SwarmError) -> VolumeStepResult {
        guard let command = settings.command else {
            throw SwarmError(.invalidArgument, "the mode command needs a command. Set backup.command, or use --command")
        }
        var result = VolumeStepResult()
        let order: [String] = try await orderTags()
        for source in sources {
            let containers: [ContainerInfo] = try await runtime.containers()
            guard let task = Self.task(of: settings.service, with: source.name, among: containers) else { continue }
            result.snapshots[source.name] = try await save(
                ShellCommand(command), in: task, as: repository.dumpPath(of: source.name),
                tags: tags(source, bytes: nil) + order, runtime)
        }
        let skipped: [String] = sources.map(\.name).filter { result.snapshots[$0] == nil }
        let absence: String = "no running task of the command's service has " + skipped.joined(separator: ", ")
        guard !result.snapshots.isEmpty else {
            throw SwarmError(.failedPrecondition, absence + ". Start the service, or use the mode pause")
        }
        let warnings: [String] = [skipped.isEmpty ? nil : "not saved: " + absence, await applyRetention(after: result)]
            .compactMap(\.self)
        result.warning = warnings.isEmpty ? nil : warnings.joined(separator: "; ")
        return result
    }

    private func save(
        _ command: ShellCommand, in task: ContainerInfo, as file: String, tags: [String],
        _ runtime: ContainerdRuntimeService
    ) async throws(SwarmError) -> VolumeStepResult.Snapshot {
        let content = Mutex(DumpContent())
        let repetition = Mutex<ShellCommand?>(nil)
        do throws(SwarmError) {
            return try await repository.backUp(file: file, host: job.swarmID, tags: tags, progress: progress) {
                input throws(SwarmError) in
                var ending = try await runtime.streamCommand(command.arguments, in: task.id) {
                    bytes throws(SwarmError) in
                    content.withLock { $0.append(bytes) }
                    try await input.write(bytes)
                }
                repetition.withLock { $0 = command.repetition(after: ending.exitCode) }
                if command.succeeded(status: ending.exitCode) { ending.exitCode = 0 }
                let hasOutput = content.withLock { !$0.isEmpty }
                if let error = Self.failure(ending, in: task.name, hasOutput: hasOutput) { throw error }
            }
        } catch {
            guard let plain = repetition.withLock({ $0 }) else { throw error }
            return try await save(plain, in: task, as: file, tags: tags, runtime)
        }
    }

    /// Only the service's own task will do: the right to run the command was checked for that service.
    static func task(of service: ObjectID?, with volume: String, among containers: [ContainerInfo]) -> ContainerInfo? {
        containers.first { container in
            container.state == .running && container.request?.standalone == nil && service != nil
                && container.labels["com.docker.swarm.service.id"] == service
                && container.mounts.contains { $0.type == "volume" && $0.name == volume }
        }
    }

    static func failure(_ ending: CommandResult, in task: String, hasOutput: Bool) -> SwarmError? {
        guard ending.exitCode != 0 || !hasOutput else { return nil }
        let fault: String =
            ending.exitCode == 0 ? "wrote no data to its standard output" : "exited with status \(ending.exitCode)"
        return SwarmError(
            .failedPrecondition, "the backup command in \(task) \(fault), so nothing was saved",
            underlying: QuotedOutput(ending.output))
    }

    func orderTags() async throws(SwarmError) -> [String] {
        try await repository.orderTags(at: SystemClock.timestamp())
    }

    func tags(_ source: VolumeBackupRunner.Source, bytes: Int64?) -> [String] {
        ResticSnapshot.tags(
            volume: source.name, stack: source.stack, mode: settings.mode, operation: job.operation.id, bytes: bytes,
            history: job.histories[source.name]) + (settings.series.map(ResticSnapshot.tags(of:)) ?? [])
            + (settings.isOfMember == true ? [ResticSnapshot.memberTag] : [])
            + ResticSnapshot.tags(among: settings.extras?[source.name])
    }

    /// Returns a warning if it fails: the new snapshots are good all the same.
    func applyRetention(after result: VolumeStepResult, and others: [RetentionRule] = []) async -> String? {
        let rules: [RetentionRule] = job.operation.volumes.compactMap { item in
            guard let series = settings.series, let keep = item.keep, result.snapshots[item.name] != nil else {
                return nil
            }
            return RetentionRule(
                volume: item.name, series, host: job.swarmID, keep: keep, extras: settings.extras?[item.name])
        }
        progress(VolumeProgress("removing old snapshots"))
        do throws(SwarmError) {
            // The new ones stay even if another node's clock was ahead.
            try await retention.apply(
                rules + others, in: repository, sparing: result.snapshots.values.map(\.id) + (job.spared ?? []))
            return nil
        } catch { return "old snapshots were not removed, and the next backup tries again: \(error)" }
    }
}
