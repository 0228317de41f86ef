import CLinux
import Glibc

/// A file beside a container's pipe, with the output that has left the pipe but is not in the log yet.
///
/// The kernel moves the bytes from the pipe to this file, so they are never only in the memory of a process. If the
/// reader is killed, the next one logs each line exactly once. The file stays below 128 KiB, not counting holes.
struct OutputJournal {
    /// The start of the file: four 64-bit integers in the machine's byte order.
    private struct Header: BitwiseCopyable {
        /// The offset of the first byte that is not known to be in the log.
        var start: Int = OutputJournal.dataOffset
        /// The write to the log that is in progress: its bytes of output, its records, and the first record's time.
        var bytes: Int = 0
        var records: Int = 0
        var firstTime: Int64 = 0
    }

    private static let dataOffset: Int = MemoryLayout<Header>.size
    private static let pendingBytesMax: Int = 128 << 10
    /// Logged bytes are freed once there are this many.
    private static let slackBytes: Int = 8 << 10

    private let file: SharedDescriptor
    private var header: Header = Header()
    private var end: Int
    private var freed: Int = OutputJournal.dataOffset

    init?(pipePath: String) {
        guard let file = SharedDescriptor(unsafe open(pipePath + ".journal", O_RDWR | O_CREAT | O_CLOEXEC, 0o600))
        else { return nil }
        self.file = file
        end = max(FileBytes.size(file.number), Self.dataOffset)
        var stored: Header = Header()
        _ = unsafe pread(file.number, &stored, Self.dataOffset, 0)
        let isValid: Bool =
            (max(Self.dataOffset, end - Self.pendingBytesMax)...end).contains(stored.start)
            && (0...end - stored.start).contains(stored.bytes) && (0...stored.bytes).contains(stored.records)
        header = isValid ? stored : Header(start: end)
    }

    /// Whether the last reader was killed while it wrote to the log.
    var wasInterrupted: Bool { header.records > 0 }

    /// Returns the output that the last reader has not logged. Call it before anything else is written to `log`.
    mutating func recover(_ log: LogFile) -> ArraySlice<UInt8> {
        var rest: ArraySlice<UInt8> = FileBytes.read(file.number, at: header.start, count: end - header.start)[...]
        // The records of one write have consecutive times, so the log's last time tells how many of them it has.
        if wasInterrupted, let time = log.lastRecordTime() {
            let written: Int = Int(time &- header.firstTime &+ 1)
            if written == header.records {
                rest = rest.dropFirst(header.bytes)
            } else if (0..<header.records).contains(written) {
                for _ in 0..<written { rest = rest.drop { $0 != UInt8(ascii: "\n") }.dropFirst() }
            }
        }
        save(Header(start: end - rest.count))
        return rest
    }

    /// Like read(2) on `pipe`.
    mutating func read(from pipe: Int32, into buffer: inout [UInt8]) -> Int {
        let count: Int = clinux_splice_to_file(pipe, file.number, end, buffer.count)
        guard count > 0 else { return count }
        defer { end += count }
        return unsafe pread(file.number, &buffer, count, end)
    }

    mutating func willWrite(bytes: Int, records: Int, firstTime: Int64) {
        save(Header(start: header.start, bytes: bytes, records: records, firstTime: firstTime))
    }

    mutating func didWrite() {
        save(Header(start: header.start + header.bytes))
        guard header.start - freed >= Self.slackBytes else { return }
        if header.start == end {
            clear()
        } else {
            clinux_punch_hole(file.number, Self.dataOffset, header.start - Self.dataOffset)
            freed = header.start
        }
    }

    mutating func clear() {
        ftruncate(file.number, Self.dataOffset)
        (end, freed) = (Self.dataOffset, Self.dataOffset)
        save(Header())
    }

    private mutating func save(_ new: Header) {
        header = new
        // This fails only on a full file system, where the next read fails too.
        _ = unsafe pwrite(file.number, &header, Self.dataOffset, 0)
    }
}
