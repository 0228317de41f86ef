import FoundationEssentials
import LogDrivers
import Logging
import SwarmCore
import Synchronization

/// Runs a ``LogForwarder`` for each buffer, and bounds the buffers that have outlived their containers.
final class LogForwarders: Sendable {
    /// Limits for the undelivered lines of removed containers. The oldest buffers are discarded first.
    struct Limits: Sendable {
        var age = Duration.seconds(24 * 3600)
        var buffers = 1000
        var bytes = 1 << 30
    }

    private struct Entry {
        var forwarder: LogForwarder
        var task: Task<Void, Never>
        var removal: (time: Timestamp, bytes: Int)?
    }

    private let directory: String
    private let limits: Limits
    private let logger: Logger
    private let entries = Mutex<[String: Entry]>([:])
    private let clock = Mutex(SteadyClock())

    init(directory: String, limits: Limits = Limits(), logger: Logger) {
        (self.directory, self.limits, self.logger) = (directory, limits, logger)
    }

    private func buffer(of containerID: String) -> LogBuffer { LogBuffer(directory: directory + "/" + containerID) }

    /// Returns the log whose lines are forwarded. A call with the same envelope as before changes nothing.
    @discardableResult
    func start(_ envelope: LogEnvelope, containerID: String, openLog: LogFile? = nil) throws(SwarmError) -> LogFile {
        guard let driver = LogDriver(name: envelope.driver),
            let collector = try Collector(driver: driver, options: envelope.options)
        else { throw SwarmError(.invalidArgument, "log driver '\(envelope.driver)' has no collector") }
        let retention = try LogRetention(driver: driver, options: envelope.options)
        let buffer = buffer(of: containerID)
        return try entries.withLock { entries throws(SwarmError) in
            let previous = entries[containerID]
            let openFile = previous?.removal == nil ? previous?.forwarder.file : nil
            if let openFile, previous?.forwarder.envelope == envelope { return openFile }
            try buffer.create(envelope)
            buffer.setRemoved(at: nil)
            previous?.task.cancel()
            let inherited = openLog?.destination?.path == buffer.logPath ? openLog : nil
            let file = openFile ?? inherited ?? LogFile(path: buffer.logPath, format: .text, retention: retention)
            var logger = logger
            logger[metadataKey: "container.id"] = "\(containerID)"
            let forwarder = LogForwarder(
                envelope: envelope, collector: collector, file: file, buffer: buffer, logger: logger)
            let task = Task { [predecessor = previous?.task] in
                await predecessor?.value
                await forwarder.run { self.shouldStop(forwarder, of: containerID, isDrained: $0) }
            }
            entries[containerID] = Entry(forwarder: forwarder, task: task)
            return file
        }
    }

    /// The container's buffer is deleted once its lines are delivered.
    func containerWasRemoved(_ containerID: String, at time: Timestamp = LogForwarders.now) {
        entries.withLock { entries in
            guard let forwarder = entries[containerID]?.forwarder, entries[containerID]?.removal == nil else { return }
            forwarder.buffer.setRemoved(at: time)
            entries[containerID]?.removal = (time, forwarder.buffer.sizeOnDisk)
            forwarder.file.closeFiles()
            forwarder.file.finish()
            let removed = entries.compactMap { id, entry in entry.removal.map { (id: id, removal: $0) } }
            var bytes = 0
            // A date in the future is from before the clock was set back.
            let now: Timestamp = Self.now
            func date(_ time: Timestamp) -> Timestamp { time > now ? .zero : time }
            for (rank, entry) in removed.sorted(by: { date($0.removal.time) > date($1.removal.time) }).enumerated() {
                bytes += entry.removal.bytes
                // The newest always gets its chance, whatever its size.
                if rank >= limits.buffers || (rank > 0 && bytes > limits.bytes) { discard(entry.id, from: &entries) }
            }
        }
    }

    /// Resumes the buffers that belong to no container. Call it once the containers are adopted.
    func recoverBuffers() {
        for id in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        where entries.withLock({ $0[id] == nil }) {
            let buffer = buffer(of: id)
            let removedAt = buffer.removedAt ?? Self.now
            guard let envelope = buffer.readEnvelope(), (try? start(envelope, containerID: id)) != nil else {
                logger.warning("discarding a corrupt log buffer", metadata: ["container.id": "\(id)"])
                buffer.delete()
                continue
            }
            containerWasRemoved(id, at: removedAt)
        }
    }

    func shutdown(removesBuffers: Bool) {
        entries.withLock { entries in
            for entry in entries.values { entry.task.cancel() }
            entries = [:]
        }
        if removesBuffers { try? FileManager.default.removeItem(atPath: directory) }
    }

    static var now: Timestamp { Timestamp(nanoseconds: ImageService.wallClock()) }

    private func shouldStop(_ forwarder: LogForwarder, of containerID: String, isDrained: Bool) -> Bool {
        entries.withLock { entries in
            guard let entry = entries[containerID], entry.forwarder === forwarder else { return true }
            guard let removal = entry.removal else { return false }
            if isDrained {
                forwarder.buffer.delete()
                entries[containerID] = nil
            } else if age(since: removal.time) > limits.age {
                discard(containerID, from: &entries)
            }
            return entries[containerID] == nil
        }
    }

    private func age(since removal: Timestamp) -> Duration {
        clock.withLock { clock in
            let now: Timestamp = Self.now
            clock.read(now, at: ContainerdRuntimeService.monotonicTime())
            return now - clock.start(of: limits.age, dated: removal)
        }
    }

    private func discard(_ containerID: String, from entries: inout [String: Entry]) {
        guard let entry = entries.removeValue(forKey: containerID) else { return }
        entry.task.cancel()
        entry.forwarder.buffer.delete()
        logger.warning(
            "discarding the undelivered log lines of a removed container: the limit on their age or size is reached",
            metadata: ["container.id": "\(containerID)"])
    }
}
