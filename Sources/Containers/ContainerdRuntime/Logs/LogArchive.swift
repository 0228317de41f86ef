import FoundationEssentials
import Glibc
import HostSystem
import LogDrivers
import Logging
import Ports
import SwarmCore
import SwarmModel
import Synchronization

/// The logs of removed tasks. Each is a directory with the log's files and a ``StoredLog``.
package final class LogArchive: Sendable {
    private struct State {
        var logs = StoredLogTable()
        /// Containers from before this time belong to a swarm that the node has left.
        var erasedAt = Timestamp.zero
        var clock = SteadyClock()
    }

    private let dataDirectory: String
    private let limits: LogArchiveLimits
    private let logger: Logger
    private let state = Mutex(State())

    init(dataDirectory: String, limits: LogArchiveLimits, logger: Logger) {
        (self.dataDirectory, self.limits, self.logger) = (dataDirectory, limits, logger)
    }

    var logs: StoredLogTable { state.withLock { $0.logs } }

    private var directory: String { dataDirectory + "/task-logs" }
    private var freeBytes: Int? { ImageCollector.usage(of: dataDirectory).map { Int(clamping: $0.availableBytes) } }
    private func logPath(_ container: String) -> String { "\(directory)/\(container)/container.log" }
    private func recordPath(_ container: String) -> String { "\(directory)/\(container)/task.json" }

    /// Deletes logs without a readable description, because nothing says who may read them.
    func load() {
        for container in (try? Directory.names(in: directory)) ?? [] {
            let data = FileManager.default.contents(atPath: recordPath(container)) ?? Data()
            if let log = try? JSONDecoder().decode(StoredLog.self, from: data), log.container == container {
                state.withLock { $0.logs.append(log) }
            } else {
                delete([container])
            }
        }
    }

    /// Keeps as many of a closed log's newest files as the limits allow. They are hard links, so nothing is copied.
    func add(_ file: LogFile, as description: StoredLog) {
        let (used, erasedAt) = state.withLock { ($0.logs.usedBytes, $0.erasedAt) }
        let (allowed, files) = (limits.allowedBytes(used: used, free: freeBytes), file.filesOnDisk())
        guard allowed > 0, !files.isEmpty, description.createdAt >= erasedAt else { return }
        var log = description
        log.removedAt = LogForwarders.now
        // A crash may have interrupted an earlier removal of this container.
        delete([log.container])
        do {
            for path in [directory, directory + "/" + log.container] { unsafe mkdir(path, 0o700) }
            for (index, (path, bytes)) in files.reversed().enumerated() {
                guard log.bytes + bytes <= allowed else { break }
                let target = logPath(log.container) + ".\(index + 1)" + (path.hasSuffix(".gz") ? ".gz" : "")
                guard unsafe link(path, target) == 0 else {
                    throw SwarmError(.internal, "cannot link \(path) to \(target): \(SystemError(errno))")
                }
                log.bytes += bytes
            }
            guard log.bytes > 0 else {
                throw SwarmError(.resourceExhausted, "its newest file exceeds the limit of \(allowed) bytes")
            }
            try JSONEncoder().encode(Versioned(log)).write(to: URL(filePath: recordPath(log.container)))
            state.withLock { $0.logs.append(log) }
        } catch {
            delete([log.container])
            logger.warning(
                "failed to keep the log of a removed task", metadata: ["task.id": "\(log.task)", "error": "\(error)"])
        }
    }

    /// Positions from before the container's removal stay valid.
    func read(
        _ container: String, ofTask task: ObjectID, _ options: LogOptions, from position: LogPosition, bytesMax: Int
    ) async throws(SwarmError) -> LogPiece {
        let owner = state.withLock { state in state.logs.index(ofContainer: container).map { state.logs[$0].task } }
        guard owner == task else { throw .noSuchContainer(container) }
        let file = LogFile(
            path: logPath(container), format: .text, retention: LogRetention(bytesMax: .max, filesMax: 1),
            isClosed: true)
        file.finish()
        return file.piece(options, from: position, bytesMax: bytesMax)
    }

    /// Deletes what exceeds the limits, or belongs to a former swarm. It blocks on the disk.
    package func prune() {
        let (now, erasedAt, clock): (Timestamp, Timestamp, SteadyClock) = state.withLock { state in
            let now: Timestamp = LogForwarders.now
            state.clock.read(now, at: ContainerdRuntimeService.monotonicTime())
            // By a clock that was ahead, it would cover the next swarm's tasks too.
            state.erasedAt = min(state.erasedAt, now)
            return (now, state.erasedAt, state.clock)
        }
        delete(Set(logs.matching { $0.createdAt < erasedAt }.map(\.container)))
        let (kept, free) = (logs, freeBytes)
        // Most runs find nothing, and so need not unpack the descriptions.
        guard
            !limits.admits(count: kept.count, bytes: kept.usedBytes, free: free)
                || kept.rows.contains(where: { limits.hasExpired(removedAt: $0.removedAt, now: now, clock: clock) })
        else { return }
        delete(Set(limits.excess(of: Array(kept), free: free, now: now, clock: clock).map(\.container)))
    }

    /// Marks the logs of all tasks so far for the next ``prune()``, also those that are still to be removed.
    package func expireAll() { state.withLock { $0.erasedAt = LogForwarders.now } }

    func removeDirectory() { try? FileManager.default.removeItem(atPath: directory) }

    private func delete(_ containers: Set<String>) {
        state.withLock { $0.logs.remove(containers: containers) }
        for container in containers { try? FileManager.default.removeItem(atPath: directory + "/" + container) }
    }
}

extension StoredLog {
    /// Nil for a standalone container, whose labels are its client's choice.
    init?(_ record: ContainerRecord) {
        guard record.standalone == nil, let task = record.labels["com.docker.swarm.task.id"] else { return nil }
        self.init()
        (container, self.task, stack, createdAt) = (record.id, task, record.stack, record.createdAt)
        taskName = record.name.hasSuffix("." + task) ? String(record.name.dropLast(task.count + 1)) : record.name
        service = record.labels["com.docker.swarm.service.id"] ?? ""
        serviceName = record.labels["com.docker.swarm.service.name"] ?? ""
        node = record.labels["com.docker.swarm.node.id"] ?? ""
    }
}
