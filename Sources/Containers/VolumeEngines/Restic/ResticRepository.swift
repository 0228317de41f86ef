import HostSystem
package import SwarmCore
package import SwarmModel
import Synchronization

/// A backup target's repository, through restic 0.14 or later. Each start of restic costs a key derivation.
package struct ResticRepository: Sendable {
    package typealias Progress = @Sendable (VolumeProgress) -> Void

    let name: String
    let target: BackupTarget
    let program: String
    let runDirectory: String
    let cacheDirectory: String
    package var limits = ResticLimits()

    package static var installedProgram: String? { Program.find("restic") }

    /// Throws if restic is not installed. Key files lie below `runDirectory` while restic runs.
    package init(
        _ name: String, _ target: BackupTarget, runDirectory: String, cacheDirectory: String, program: String? = nil
    ) throws(SwarmError) {
        try target.validate()
        if let program { self.program = program } else { self.program = try EngineProcess.find("restic") }
        (self.name, self.target, self.runDirectory, self.cacheDirectory) = (name, target, runDirectory, cacheDirectory)
    }

    // MARK: Opening and listing

    /// Throws unless the repository exists, and the secrets open it.
    package func open() async throws(SwarmError) {
        do { _ = try await probe.run() } catch { throw described(error) }
    }

    /// Creates the repository only if the storage says that there is none. Returns whether it did.
    package func openOrCreate() async throws(SwarmError) -> Bool {
        do { _ = try await probe.run() } catch {
            guard error.kind == .missing else { throw described(error) }
            _ = try await run(ResticRun(self, ["init"]))
            return true
        }
        return false
    }

    /// The complete ones of all swarms, oldest first.
    package func snapshots(ofVolume volume: String) async throws(SwarmError) -> [ResticSnapshot] {
        try await snapshots(tagged: [ResticSnapshot.tags(volume: volume)])
    }

    /// The complete ones that have all tags of any of the lists, oldest first.
    package func snapshots(tagged lists: [[String]]) async throws(SwarmError) -> [ResticSnapshot] {
        ResticSnapshot.complete(try await listing(lists + [[ResticSnapshot.pinTag]]))
    }

    // MARK: Backing up

    /// The tags that put a new snapshot after all that exist.
    package func orderTags(at now: Timestamp) async throws(SwarmError) -> [String] {
        SnapshotOrder.tags(after: try await listing([[ResticSnapshot.ownTag]]), at: now)
    }

    /// Saves the directory `name` of `parent`. Named from its parent, it keeps its owner and mode.
    ///
    /// With `live`, restic sees that directory there instead. A preliminary snapshot may lack files.
    package func backUp(
        _ name: String, in parent: String, live: String? = nil, host: String, tags: [String],
        progress: @escaping Progress
    ) async throws(SwarmError) -> VolumeStepResult.Snapshot {
        // A write need not change a file's size or times, so every file is read.
        var command: ResticRun = backup(["--force", "--", name], host: host, tags: tags, progress)
        (command.directory, command.allowsGaps) = (parent, tags.contains(ResticSnapshot.preliminaryTag))
        if let live {
            let place: String = try await Rsync.prepare(parent + "/" + name)
            command.confinements = [.reading(try Rsync.resolve(live), at: place)]
        }
        do { return try Self.snapshot(in: await command.run(waitingForLock: limits.lock)) } catch {
            if Task.isCancelled { await removeStaleLocks() }
            if error.kind == .incomplete { await Task { await reject(tags, host: host) }.value }
            throw described(error)
        }
    }

    /// Saves what `produce` writes as one file. If it throws, there is no snapshot.
    package func backUp(
        file: String, host: String, tags: [String], progress: @escaping Progress,
        from produce: @escaping @Sendable (ResticInput) async throws(SwarmError) -> Void
    ) async throws(SwarmError) -> VolumeStepResult.Snapshot {
        let input = try ResticInput()
        var command: ResticRun = backup(["--stdin", "--stdin-filename", file], host: host, tags: tags, progress)
        command.input = input
        let summary = Mutex<JSONValue?>(nil)
        do throws(SwarmError) {
            try await Concurrently.run { [command] () throws(SwarmError) in
                guard try await input.waitUntilFilled(silence: limits.silence) else {
                    throw described(ResticFailure(kind: .silentCommand(limits.silence)))
                }
                let result: JSONValue? = try await run(command, waitingForLock: limits.lock)
                summary.withLock { $0 = result }
            } and: { () throws(SwarmError) in
                try await produce(input)
                await input.close()
            }
        } catch {
            await input.close()
            await removeStaleLocks()
            throw error
        }
        do { return try Self.snapshot(in: summary.withLock { $0 }) } catch { throw described(error) }
    }

    /// Where a volume's dump lies in its snapshot. restic 0.18.0 fails on a name with a directory.
    package func dumpPath(of volume: String) async -> String {
        let isFlat: Bool = await output(of: ["version"]).hasPrefix("restic 0.18.0")
        return (isFlat ? "" : volume + "/") + ResticSnapshot.dumpName
    }

    // MARK: Parts

    func run(_ command: ResticRun, waitingForLock limit: Duration = .zero) async throws(SwarmError) -> JSONValue? {
        do { return try await command.run(waitingForLock: limit) } catch { throw described(error) }
    }

    func described(_ failure: ResticFailure) -> SwarmError { failure.error(name, target, node: EngineProcess.hostname) }

    /// For a command that needs no repository, and so no key.
    func output(of arguments: [String]) async -> String {
        await onOwnThread {
            let child = try? Program(program, arguments, environment: []).start()
            return child?.wait(timeout: .seconds(30), output: .keepFirst(64 << 10)).text ?? ""
        }
    }

    /// A restic that is interrupted while it takes its lock leaves it, and only this node can tell that it is stale.
    private func removeStaleLocks() async {
        _ = await Task { await Deadline.value(within: .seconds(10)) { try? await ResticRun(self, ["unlock"]).run() } }
            .value
    }

    private var probe: ResticRun { ResticRun(self, ["cat", "config", "--no-lock"]) }

    /// It takes no lock, so it works during a prune and on a full target.
    func listing(_ lists: [[String]]) async throws(SwarmError) -> [ResticSnapshot] {
        let filters: [String] = lists.map { "--tag=" + $0.joined(separator: ",") }
        guard let list = try await run(ResticRun(self, ["snapshots", "--json", "--no-lock"] + filters)) else {
            throw SwarmError(.internal, "restic gave no readable list of the snapshots at backup target \(name)")
        }
        return list.elements.compactMap(ResticSnapshot.init)
    }

    /// Adds the sizes of the dumps that the listing lacks.
    func measuringDumps(in listing: [ResticSnapshot]) async throws(SwarmError) -> [ResticSnapshot] {
        var all = listing
        let volumes = Set(all.filter { $0.isDump && $0.dumpBytes == nil }.compactMap(\.volume))
        guard !volumes.isEmpty else { return all }
        let filters = volumes.sorted().map {
            "--tag=" + (ResticSnapshot.dumpTags + [ResticSnapshot.tag("volume", $0)]).joined(separator: ",")
        }
        let search = ResticRun(self, ["find", "--json", "--no-lock"] + filters + [ResticSnapshot.dumpName])
        var sizes: [String: Int64] = [:]
        for hit in try await run(search)?.elements ?? [] {
            guard let id = hit["snapshot"]?.text else { continue }
            sizes[id] = hit["matches"]?.elements.compactMap { $0["size"]?.integer }.max()
        }
        for index in all.indices { all[index].dumpBytes = all[index].dumpBytes ?? sizes[all[index].id] }
        return all
    }

    private func backup(_ rest: [String], host: String, tags: [String], _ progress: @escaping Progress) -> ResticRun {
        var command = ResticRun(self, ["backup", "--json", "--host=" + host] + tags.map { "--tag=" + $0 } + rest)
        (command.activity, command.progress) = ("uploading", progress)
        progress(VolumeProgress("uploading"))
        return command
    }

    /// restic saves a snapshot even if it could not read some files, unless it was stopped in time.
    ///
    /// Removing it needs the repository alone. While others back up, a marker hides it instead.
    package func reject(_ tags: [String], host: String) async {
        for snapshot in (try? await listing([tags])) ?? [] where snapshot.host == host {
            do { _ = try await ResticRun(self, ["forget", snapshot.id]).run() } catch {
                let marker: [String] =
                    ResticSnapshot.tags(volume: snapshot.volume ?? "") + [ResticSnapshot.tag("rejects", snapshot.id)]
                _ = try? await backUp(
                    file: "rejected", host: host, tags: marker, progress: { _ in },
                    from: { input throws(SwarmError) in try await input.write(Array(snapshot.id.utf8)) })
            }
        }
    }

    /// restic 0.14 reports only the first eight digits of the ID.
    private static func snapshot(in summary: JSONValue?) throws(ResticFailure) -> VolumeStepResult.Snapshot {
        guard let id = summary?["snapshot_id"]?.text, id.count >= 8 else {
            throw ResticFailure(kind: .unknown, lines: ["it named no snapshot"])
        }
        return .init(id: String(id.prefix(8)), bytes: summary?["total_bytes_processed"]?.integer ?? 0)
    }
}
