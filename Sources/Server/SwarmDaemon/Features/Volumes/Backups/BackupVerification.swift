import FoundationEssentials
import HostSystem
import SwarmCore
import SwarmModel
import VolumeEngines

/// Restores one backup's snapshots of a task's volumes into a scratch directory, and tries the service's image on them.
struct BackupVerification: Sendable {
    let job: VolumeJob
    let repository: ResticRepository
    let room: VolumeRoom
    let trial: ImageTrial
    let progress: VolumeBackupRunner.Progress

    func run(in scratch: String) async throws(SwarmError) -> VolumeStepResult {
        guard let settings = job.operation.verification, let source = job.operation.restore, let subject = job.subject
        else { throw SwarmError(.notFound, "its service has been removed") }
        let snapshots: [String: ResticSnapshot] = try await snapshots(with: source)
        let isDump: Bool = snapshots[source.volume]?.isDump == true
        guard !isDump || settings.command != nil else {
            throw SwarmError(
                .failedPrecondition,
                "the snapshot is a dump, on which the image cannot start. Give --command with one that loads "
                    + "\(VolumeVerification.dumpDirectory)/\(ResticSnapshot.dumpName)")
        }
        var directories: [String: String] = [:]
        for (name, snapshot) in snapshots.sorted(by: { $0.key < $1.key }) {
            let parent: String = scratch + "/" + name
            directories[name] = parent + "/_data"
            try await repository.restore(
                snapshot, into: parent + "/_data",
                reserve: { bytes throws(SwarmError) in try await reserve(bytes, in: parent) }, progress: progress)
        }
        var result = VolumeStepResult()
        do throws(SwarmError) {
            // A database would create new files, and pass.
            let decisive = directories.filter { $0.key == source.volume || !job.operation.isRequested }
            guard decisive.values.contains(where: Self.hasFiles) else {
                throw SwarmError(
                    .failedPrecondition,
                    "the snapshot has no data. Check that the service writes where the volume is mounted")
            }
            progress(VolumeProgress("checking"))
            let dump: String? = isDump ? directories[source.volume] : nil
            let watch: OpenWatch? = try dump.map { path throws(SwarmError) in
                try OpenWatch(path + "/" + ResticSnapshot.dumpName)
            }
            result.check = try await trial.run(subject, settings, on: isDump ? [:] : directories, dump: dump)
            guard watch?.wasOpened != false else {
                throw SwarmError(
                    .failedPrecondition,
                    "the snapshot is a dump, and the command passed without reading it. Give one that loads "
                        + "\(VolumeVerification.dumpDirectory)/\(ResticSnapshot.dumpName)")
            }
        } catch { result = VolumeStepResult(error) }
        result.snapshots = snapshots.mapValues { .init(id: String($0.id.prefix(8)), bytes: $0.bytes ?? 0) }
        if result.check == .start {
            result.warning =
                "the service has no health check or readiness probe, so this shows only that the files can be restored "
                + "and the image keeps running. Give --command, or set backup.verify-command"
        }
        return result
    }

    /// The named one, and those that its backup has made of the task's other volumes, by volume.
    private func snapshots(with source: VolumeOperation.Restore) async throws(SwarmError) -> [String: ResticSnapshot] {
        progress(VolumeProgress("opening"))
        let all: [ResticSnapshot] = try await repository.snapshots(
            tagged: job.operation.names.map(ResticSnapshot.tags(volume:)))
        let named: ResticSnapshot = try SnapshotChoice(
            all.filter { $0.volume == source.volume }, of: "volume \(source.volume)"
        )
        .snapshot(beginningWith: source.snapshot ?? "")
        let others: [ResticSnapshot] = all.filter { $0.operation != nil && $0.operation == named.operation }
        return Dictionary((others + [named]).map { ($0.volume ?? "", $0) }) { _, later in later }
            .filter { job.operation.names.contains($0.key) }
    }

    private func reserve(_ bytes: Int64, in directory: String) async throws(SwarmError) {
        do { try await room.reserve(TreeSize(bytes: bytes), in: directory, for: job.operation, progress) } catch {
            guard error.reason == .diskFull else { throw error }
            throw SwarmError(error.code, "\(error.message), or use another node with `volume verify --node`")
        }
    }

    private static func hasFiles(_ directory: String) -> Bool {
        TreeSize.of(directory, timeout: .seconds(1))?.largestFile != 0
    }
}
