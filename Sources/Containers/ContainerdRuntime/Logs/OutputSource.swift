import Glibc
import LogDrivers
import Ports

/// Moves one pipe's output into a log, line by line.
///
/// `@unchecked Sendable`: it is used only under the lock of its ``LogPump``.
final class OutputSource: @unchecked Sendable {
    let pipe: OutputPipe
    let log: LogFile
    private var splitter: LineSplitter = LineSplitter()
    private var journal: OutputJournal?

    init(_ pipe: OutputPipe, log: LogFile) {
        (self.pipe, self.log) = (pipe, log)
        journal = pipe.settings.log == nil ? nil : OutputJournal(pipePath: pipe.settings.path)
    }

    var containerID: String { pipe.settings.containerID }
    var hasJournal: Bool { journal != nil }

    /// Returns what an earlier reader of the pipe has not logged.
    func recover() -> ArraySlice<UInt8> { journal?.recover(log) ?? [] }

    /// Returns the number of bytes, which is 0 for an empty pipe, or nil once its writers are gone.
    func read(into buffer: inout [UInt8]) -> Int? {
        let descriptor: Int32 = pipe.descriptor.number
        let count: Int =
            unsafe journal?.read(from: descriptor, into: &buffer) ?? Glibc.read(descriptor, &buffer, buffer.count)
        if count >= 0 { return count == 0 ? nil : count }
        if errno == EAGAIN || errno == EINTR { return 0 }
        guard hasJournal else { return nil }
        // A full run directory must not block the container.
        journal?.clear()
        journal = nil
        return read(into: &buffer)
    }

    func write(_ bytes: ArraySlice<UInt8>) { splitter.split(bytes, emit: append) }

    func writeUnfinishedLine() {
        let rest: [UInt8] = splitter.takeUnfinishedLine()
        if !rest.isEmpty { append([rest[...]], isPartial: true) }
    }

    private func append(_ lines: [ArraySlice<UInt8>], isPartial: Bool) {
        let bytes: Int = lines.reduce(isPartial ? 0 : lines.count) { $0 + $1.count }
        log.append(pipe.settings.stream, lines, isPartial) { firstTime in
            journal?.willWrite(bytes: bytes, records: lines.count, firstTime: firstTime)
        }
        journal?.didWrite()
    }
}
