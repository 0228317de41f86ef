import Glibc
import Logging
import Ports
import SwarmCore
import SwarmModel

/// The looks at one container's mounts that are due or under way.
struct MountLooks: Sendable {
    /// See ``MountLook/gap``. The key is the mount's path.
    var gaps: [String: Timestamp] = [:]
    /// A mount gets no routine look while one is under way, so a dead server holds only one thread for it.
    var running: [String: Task<Void, Never>] = [:]
    var schedule: Task<Void, Never>?
    var last: Task<Void, Never>?

    /// Returns the pause after a look, at this time after the start or a first write.
    static func pause(after age: Duration) -> Duration {
        age < .seconds(60) ? .seconds(1) : min(age / 10, .seconds(60))
    }
}

/// Keeping ``ContainerRecord/mountHistory`` up to date. A container without one costs nothing.
extension ContainerdRuntimeService {
    /// Neither a creation nor an exit waits longer for a look.
    private static let lookTimeout: Duration = .seconds(2)

    func mountHistory(of record: ContainerRecord, imageVolumes: [String]) async -> MountHistory? {
        guard !record.possibleStorage.isEmpty else { return nil }
        return try? await BlockingWork.run { [localVolumes] in
            var places = MountPlaces(volumes: localVolumes)
            return places.history(of: record, imageVolumes: imageVolumes)
        }
    }

    /// Begins to watch a container that has just been created.
    func takeFirstLook(at id: String) async {
        guard let history = table[id].record?.mountHistory else { return }
        beginLooks(at: id, unwatchedSince: history.since)
        await Self.wait(for: look(at: id))
    }

    /// Goes on with the containers of an earlier daemon. Those that have ended meanwhile get their last look.
    func adoptMounts(of records: [ContainerRecord]) async {
        var places = MountPlaces(volumes: localVolumes)
        for record in records where !record.possibleStorage.isEmpty {
            if record.mountHistory == nil { inheritMounts(of: record, with: &places) }
            guard let history = table[record.id].record?.mountHistory, !history.isFinal else { continue }
            var stamp = stat()
            let isStamped: Bool = unsafe stat(watchStamp(of: record.id), &stamp) == 0
            beginLooks(at: record.id, unwatchedSince: isStamped ? Timestamp(stamp.st_mtim) : history.since)
            if table[record.id].state == .exited { takeLastLook(at: record.id) } else { scheduleLooks(at: record.id) }
        }
        for last in mountLooks.values.compactMap(\.last) { await last.value }
    }

    private func inheritMounts(of record: ContainerRecord, with places: inout MountPlaces) {
        let unnamed: [ContainerMount] = record.possibleStorage.filter { record.anonymousVolumes.contains($0.name) }
        guard var history = places.history(of: record, imageVolumes: unnamed.map(\.destination)) else { return }
        for finding in history.findings where finding.place == .unnamed {
            let owner = SlotLabels(record.request, imageID: record.imageID, stack: record.stack)
            try? localVolumes.addLabels(owner.labels(at: finding.path), to: finding.source)
        }
        history.isInherited = true
        // The swarm has heard of such an exit long ago.
        history.isFinal = record.finishedAt != nil && table[record.id].state == .exited
        changeHistory(of: record.id) { $0 = history }
    }

    /// Looks often after a start or a first write, and then ever more rarely.
    func scheduleLooks(at id: String) {
        guard let looks = mountLooks[id], looks.last == nil else { return }
        looks.schedule?.cancel()
        mountLooks[id]?.schedule = Task {
            let began: ContinuousClock.Instant = .now
            while !Task.isCancelled, table[id].record?.mountHistory?.findings.contains(where: \.isOpen) == true {
                look(at: id)
                try? await Task.sleep(for: MountLooks.pause(after: .now - began))
            }
        }
    }

    /// Reports an exit after the container's last findings, on which the place of its successor depends.
    func broadcast(exit event: ContainerEvent, of id: String) {
        guard let last = takeLastLook(at: id) else { return broadcast(event) }
        Task {
            await last.value
            broadcast(event)
        }
    }

    /// Returns nil if there is nothing to wait for.
    @discardableResult
    func takeLastLook(at id: String) -> Task<Void, Never>? {
        guard let looks = mountLooks[id], looks.last == nil else { return mountLooks[id]?.last }
        looks.schedule?.cancel()
        let findings: [MountFinding] = table[id].record?.mountHistory?.findings ?? []
        let local: [MountFinding] = findings.filter { $0.isOpen && $0.place != .server }
        let running: [Task<Void, Never>] = local.compactMap { startLook(at: $0, of: id, stage: .ended) }
        let last: Task<Void, Never> = Task {
            let isComplete: Bool = await Self.wait(for: running)
            noteWrites(of: id)
            // A volume that could not be searched in time may hold anything.
            let unsearched: [MountFinding] = local.filter {
                !isComplete && $0.place == .unnamed && mountLooks[id]?.running[$0.path] != nil
            }
            changeHistory(of: id) { history in
                history?.isFinal = true
                for var finding in unsearched {
                    finding.isWritten = true
                    history?.merge(finding)
                }
            }
            mountLooks[id] = nil
            writeWatch.forget(id)
        }
        mountLooks[id]?.last = last
        return last
    }

    /// Passes on what the kernel reports, until the task is cancelled.
    func followWrites() async {
        while writeWatch.descriptor >= 0, !Task.isCancelled {
            _ = await poller.wait(for: .readable, on: [writeWatch.descriptor])
            await readWrites()
            // Events gather meanwhile, and the kernel merges those of one file.
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    /// Records until when the watch has missed nothing, so that the next daemon counts only later changes.
    func stampWatchedMounts() async {
        guard !mountLooks.isEmpty else { return }
        await readWrites()
        let watched: [String] = mountLooks.filter { id, looks in
            let open: [MountFinding] = table[id].record?.mountHistory?.findings.filter(\.awaitsWrite) ?? []
            return !open.isEmpty && looks.last == nil && open.allSatisfy { looks.gaps[$0.path] == nil }
        }.keys.map(watchStamp)
        try? await BlockingWork.run {
            for path in watched {
                let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
                guard file >= 0 else { continue }
                futimens(file, nil)
                close(file)
            }
        }
    }

    private func watchStamp(of id: String) -> String { directory(of: id) + "/watched" }

    private func readWrites() async {
        try? await BlockingWork.run { [writeWatch] in writeWatch.read() }
        for id in writeWatch.takeWriters() {
            noteWrites(of: id)
            scheduleLooks(at: id)
        }
    }

    private func noteWrites(of id: String) {
        let paths: Set<String> = writeWatch.writtenPaths(of: id)
        changeHistory(of: id) { history in
            for var finding in history?.findings ?? [] where paths.contains(finding.path) {
                finding.isWritten = true
                history?.merge(finding)
            }
        }
    }

    private func beginLooks(at id: String, unwatchedSince time: Timestamp) {
        var looks = MountLooks()
        for finding in table[id].record?.mountHistory?.findings ?? [] { looks.gaps[finding.path] = time }
        mountLooks[id] = looks
    }

    @discardableResult
    private func look(at id: String) -> [Task<Void, Never>] {
        (table[id].record?.mountHistory?.findings ?? []).compactMap { finding in
            guard finding.isOpen, mountLooks[id]?.running[finding.path] == nil else { return nil }
            return startLook(at: finding, of: id, stage: isUnstarted(id) ? .created : .running)
        }
    }

    private func isUnstarted(_ id: String) -> Bool { table[id].state == .created && !table[id].isStarting }

    private func startLook(at finding: MountFinding, of id: String, stage: MountLook.Stage) -> Task<Void, Never>? {
        guard let record = table[id].record, let history = record.mountHistory else { return nil }
        let pid: Int? = stage == .ended || isSandboxed(id) ? nil : table[id].pid ?? runc.process(of: id)?.pid
        let look = MountLook(
            record: record, history: history, stage: stage, pid: pid, watch: writeWatch, finding: finding,
            gap: mountLooks[id]?.gaps[finding.path])
        let task: Task<Void, Never> = Task {
            let done: MountLook? = try? await BlockingWork.run {
                var look: MountLook = look
                look.run()
                return look
            }
            mountLooks[id]?.running[finding.path] = nil
            guard let done else { return }
            // A first look that the start has overtaken may have begun to watch too late.
            if stage != .created || isUnstarted(id) { mountLooks[id]?.gaps[finding.path] = done.gap }
            changeHistory(of: id) { $0?.merge(done.finding) }
        }
        mountLooks[id]?.running[finding.path] = task
        return task
    }

    private func changeHistory(of id: String, _ change: (inout MountHistory?) -> Void) {
        guard let record = table[id].record else { return }
        var history: MountHistory? = record.mountHistory
        change(&history)
        guard history != record.mountHistory else { return }
        table[id].updateRecord { $0.mountHistory = history }
        do throws(SwarmError) { try saveRecord(of: id) } catch {
            logger.warning("failed to save what a container's mounts hold", metadata: ["error": "\(error)"])
        }
        guard let findings = history?.reported, findings != record.mountHistory?.reported ?? [] else { return }
        broadcast(.mounts(containerID: id, findings))
    }

    /// Returns whether the looks have ended in time. They go on otherwise.
    @discardableResult
    private static func wait(for looks: [Task<Void, Never>]) async -> Bool {
        let (results, continuation) = AsyncStream<Bool>.makeStream()
        Task {
            for look in looks { await look.value }
            continuation.yield(true)
        }
        let timer: Task<Void, Never> = Task {
            if (try? await Task.sleep(for: lookTimeout)) != nil { continuation.yield(false) }
        }
        defer { timer.cancel() }
        return await results.first { _ in true } == true
    }
}
