import Dispatch
import Glibc
import LogDrivers
import Ports
import SwarmCore
import Synchronization

/// One container's log: a file that is renamed when full, and a few before it.
///
/// Readers read the files: nothing is kept in memory for them, however slow they are.
final class LogFile: Sendable {
    private let state: Mutex<State>
    /// How long output may still come after the container's end.
    static let drainTimeout = Duration.seconds(2)
    /// Encoded records are written when they reach this size.
    private static let batchBytes = 64 * 1024
    /// All logs share one thread for compression.
    private static let compressor = DispatchQueue(label: "swarmd.log-compression")

    private struct State {
        var files: LogFileSet
        var encoder: LogRecordEncoder
        var destination: LogDestination
        /// The time of the last record.
        var lastTime: Int64 = 0
        var isCompressing = false
        /// Counts the restarts of the container.
        var run = 0
        /// Counts everything that a waiting reader must look at.
        var version = 0
        var waiters: [Int: CheckedContinuation<Void, Never>] = [:]
        var nextWaiter = 0
        /// Pipes that still feed the log.
        var sources = 0
        var hasEnded = false
        var isDrainOver = false
        var isComplete: Bool { hasEnded && (sources == 0 || isDrainOver) }
    }

    /// With `isClosed`, the log is only read, and no file is created.
    init(path: String, format: LogRecordEncoder.Format, retention: LogRetention, isClosed: Bool = false) {
        let files = LogFileSet(path: path, retention: retention, isClosed: isClosed)
        let destination = LogDestination(path: path, format: format, retention: retention)
        state = Mutex(State(files: files, encoder: LogRecordEncoder(format), destination: destination))
        state.withLock { scheduleCompression(&$0) }
    }

    /// Output that nobody keeps; clients can still be attached to it.
    static var nowhere: LogFile {
        let file = LogFile(path: "", format: .text, retention: LogRetention(bytesMax: .max, filesMax: 1))
        file.closeFiles()
        return file
    }

    /// Nil for ``nowhere``.
    var destination: LogDestination? { state.withLock { $0.destination.path.isEmpty ? nil : $0.destination } }

    deinit { closeFiles() }

    /// Stops all writing, so that the directory can be removed. Readers finish the files that they have open.
    func closeFiles() { state.withLock { $0.files.close() } }

    // MARK: Writing

    /// `willWrite` gets the time of the first record. Each further one is a nanosecond later.
    func append(
        _ stream: LogLine.Stream, _ lines: [ArraySlice<UInt8>], _ isPartial: Bool, willWrite: (Int64) -> Void = { _ in }
    ) {
        guard !lines.isEmpty else { return }
        let now = ImageService.wallClock()
        wake { state in
            state.files.refresh()
            state.files.keepReserve()
            // Each record gets its own nanosecond: a file is identified by its first time, and Loki drops equal lines
            // of equal time. A clock that was set back by more than a second is followed.
            var time = (0..<1_000_000_000).contains(state.lastTime - now) ? state.lastTime + 1 : now
            willWrite(time)
            var firstTime = time
            var records: [UInt8] = []
            let bytesMax = state.files.retention.bytesMax
            for line in lines {
                let start = records.count
                state.encoder.append(
                    line, stream: stream, time: Timestamp(nanoseconds: time), isPartial: isPartial, to: &records)
                let isFull = state.files.size + records.count > bytesMax
                if isFull || records.count > Self.batchBytes {
                    state.files.write(records[..<start], firstTime: firstTime)
                    if isFull {
                        state.files.rotate()
                        scheduleCompression(&state)
                    }
                    records.removeSubrange(..<start)
                    firstTime = time
                }
                time += 1
            }
            state.files.write(records[...], firstTime: firstTime)
            state.lastTime = time - 1
        }
    }

    private func scheduleCompression(_ state: inout State) {
        guard !state.isCompressing, state.files.needsCompression else { return }
        state.isCompressing = true
        Self.compressor.async { self.compressOneFile() }
    }

    /// After a failure the file stays as it is until the next rotation.
    private func compressOneFile() {
        let job = state.withLock { $0.files.beginCompression() }
        let isWritten = job.map {
            CompressedLog.write(from: $0.source.descriptor, size: $0.source.size, birth: $0.source.birth, to: $0.target)
        }
        state.withLock { state in
            state.isCompressing = false
            if let job, state.files.endCompression(job, isWritten: isWritten == true) { scheduleCompression(&state) }
        }
    }

    /// The container is about to start, perhaps again and under a new name. Followers of an earlier run end.
    func beginRun(format: LogRecordEncoder.Format) {
        wake { state in
            if state.hasEnded { state.run += 1 }
            state.destination.setFormat(format)
            (state.hasEnded, state.isDrainOver, state.encoder) = (false, false, LogRecordEncoder(format))
        }
    }

    func sourceOpened() { wake { $0.sources += 1 } }
    func sourceClosed() { wake { $0.sources -= 1 } }

    /// The container has ended: once its pipes are empty nothing more comes, and followers end.
    func finish() {
        let (isComplete, run) = wake { state in
            state.hasEnded = true
            return (state.isComplete, state.run)
        }
        guard !isComplete else { return }
        Task {
            try? await Task.sleep(for: Self.drainTimeout)
            self.wake { if $0.run == run { $0.isDrainOver = true } }
        }
    }

    @discardableResult
    private func wake<Value>(_ change: (inout State) -> Value) -> Value {
        let (value, waiters) = state.withLock { state in
            let value = change(&state)
            state.version += 1
            defer { state.waiters = [:] }
            return (value, Array(state.waiters.values))
        }
        for waiter in waiters { waiter.resume() }
        return value
    }

    /// Lets readers look again though nothing was written.
    func nudge() { wake { _ in } }

    // MARK: Reading

    struct Progress: Sendable {
        var version: Int
        var generation: Int
        /// The size of the current file.
        var size: Int
        var run: Int
        var hasEnded: Bool
        var isComplete: Bool
        var discarded: LogPosition?
        var truncated: Int64?

        /// The container has ended, and its last bytes are on their way.
        var isDraining: Bool { hasEnded && !isComplete }
    }

    func progress() -> Progress {
        state.withLock {
            Progress(
                version: $0.version, generation: $0.files.generation, size: $0.files.size, run: $0.run,
                hasEnded: $0.hasEnded, isComplete: $0.isComplete, discarded: $0.files.discarded,
                truncated: $0.files.truncated)
        }
    }

    /// Returns when there is something beyond the position, or never will be, or the task was cancelled.
    ///
    /// - Parameter position: the end of all that was there when it was read.
    func wait(beyond position: LogPosition) async {
        let version: Int? = state.withLock { state in
            let end = LogPosition(file: state.files.birth, offset: state.files.size)
            let isRead = end.offset == 0 || position == end
            return isRead && !state.isComplete ? state.version : nil
        }
        if let version { await wait(after: version) }
    }

    /// Returns when something has happened since `version`, or the task was cancelled.
    func wait(after version: Int) async {
        let number = state.withLock { state in
            state.nextWaiter += 1
            return state.nextWaiter
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isOver = state.withLock { state in
                    if state.version != version || Task.isCancelled { return true }
                    state.waiters[number] = continuation
                    return false
                }
                if isOver { continuation.resume() }
            }
        } onCancel: {
            state.withLock { $0.waiters.removeValue(forKey: number) }?.resume()
        }
    }

    /// Every file there is from `generation` on, oldest first, all of one moment.
    func parts(from generation: Int = 0) -> [LogPart] {
        state.withLock { state in
            state.files.refresh()
            return state.files.openParts(from: generation)
        }
    }

    /// The file that `position` is in and those after it, or every file if that one is gone.
    func parts(from position: LogPosition) -> [LogPart] {
        state.withLock { state in
            state.files.refresh()
            let generation = position == .beginning ? nil : state.files.generation(birth: position.file)
            return state.files.openParts(from: generation ?? 0)
        }
    }

    /// The files that hold records, oldest first.
    func filesOnDisk() -> [(path: String, bytes: Int)] { state.withLock { $0.files.filesOnDisk() } }

    /// The time of the newest record on disk.
    func lastRecordTime() -> Int64? {
        let all = parts()
        defer { for part in all { close(part.descriptor) } }
        var (part, parser) = (all.last { $0.size > 0 }, LogRecordParser())
        var time: Int64?
        _ = part?.visitBackwards { record, _ in
            time = parser.parse(record)?.time.nanoseconds
            return time == nil
        }
        return time
    }

    /// What is there, oldest first, and, when `follow`, what comes until the container ends.
    func lines(_ options: LogOptions) -> AsyncThrowingStream<LogLine, any Error> {
        let reader = LogReader(file: self, options: options)
        return AsyncThrowingStream { try await reader.next() }
    }
}
