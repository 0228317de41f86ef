import Consensus
import Glibc
import HostSystem
import SwarmCore

/// One write as it lies in the tail: all that is needed to repeat it on top of those before.
struct TailRecord: Equatable {
    var hardState: HardState
    /// The log ended here before the entries were appended.
    var kept: LogIndex
    var entries: [Entry]
}

/// The newest writes, in a file beside SQLite's: one record and one sync each, however many entries there are.
///
/// Records lie one behind the other, each from the beginning of a block, so that no write touches a block that holds
/// what was acknowledged. When SQLite's file has taken over what they say, the next round begins at the file's start;
/// blocks that are written over need no sync of the file system's own books. Numbers tell the rounds apart.
///
/// Each record is synced before the next begins. Therefore the last one may be torn, and is then as if it had never
/// been; one that does not fit although something follows it is damage. An empty one follows the last of a burst.
///
/// What many writes have brought while a snapshot was made outlives it. SQLite would take a row for each of these
/// entries; instead they begin the next round, as one record in the other of two files (``carry(_:to:_:)``).
final class LogTail {
    static let blockByteCount = 4096
    /// The file grows by so much at a time.
    static let growthByteCount = 256 << 10
    /// Beyond it SQLite's file takes over what is here; a single write may be larger. As much as the log itself may
    /// have: a snapshot empties the tail long before.
    static let usualByteCountMax = 256 << 20
    private static let headByteCount = 32
    private static let mark: UInt64 = 0x7377_6172_6d6c_6f67

    private struct File {
        let path: String
        var descriptor: Int32 = -1
        var byteCount = 0
    }

    /// Where the next record goes.
    struct Position {
        fileprivate var file = 0
        fileprivate(set) var round: UInt64 = 0
        fileprivate var count: UInt64 = 0
        fileprivate var end = 0
        /// Whether something follows the last write, or none of this round is known.
        fileprivate var isConfirmed = true
    }

    private let byteCountMax: Int
    private var files: [File]
    private var position = Position()
    /// The highest number that a round has had here, also one that did not come to be.
    private(set) var newestRound: UInt64 = 0

    init(path: String, byteCountMax: Int) {
        (self.byteCountMax, files) = (byteCountMax, [File(path: path), File(path: path + "-2")])
    }

    deinit { closeFiles() }

    var isEmpty: Bool { position.count == 0 }
    var hasRoom: Bool { position.end < byteCountMax }
    private var path: String { files[position.file].path }

    /// What was written counts no more: SQLite's file has it.
    ///
    /// - Parameter isFolded: false at the start, when there may still be something to be read.
    func begin(round: UInt64, isFolded: Bool) {
        position = Position(file: position.file, round: round, isConfirmed: !isFolded)
        newestRound = max(newestRound, round)
    }

    func remove() {
        closeFiles()
        (files, position) = (files.map { File(path: $0.path) }, Position(round: position.round))
        for file in files { unsafe unlink(file.path) }
    }

    private func closeFiles() { for file in files where file.descriptor >= 0 { close(file.descriptor) } }

    // MARK: Writing

    /// Returns when the record is on the disk; after an error it is as if nothing had been asked.
    func append(_ record: TailRecord, _ seal: RecordSeal) throws(SwarmError) {
        try append(blocks(of: Self.encode(record), seal))
    }

    /// Begins a round in the other file with what outlives this one. It counts when SQLite's file has that round; until
    /// then everything is here, and stays if ``goBack(to:)`` says that nothing came of it.
    ///
    /// - Returns: where the round at hand has come to.
    func carry(_ record: TailRecord, to round: UInt64, _ seal: RecordSeal) throws(SwarmError) -> Position {
        let former = position
        position = Position(file: 1 - former.file, round: round)
        newestRound = max(newestRound, round)
        do throws(SwarmError) { try append(blocks(of: Self.encode(record), seal, isCarried: true)) } catch {
            position = former
            throw error
        }
        return former
    }

    func goBack(to former: Position) { position = former }

    private func append(_ bytes: [UInt8]) throws(SwarmError) {
        try openFile()
        try put(bytes)
        guard fdatasync(files[position.file].descriptor) == 0 else { throw FileTrouble.error("sync", path) }
        position.count += 1
        position.end += bytes.count
        position.isConfirmed = false
    }

    /// Lets an empty record follow the last write, here or to SQLite's file, which was synced: if that one does not fit
    /// some day, it was not torn. The next record takes its place. It needs no sync of its own, and is no loss where
    /// there is no room.
    func confirm(_ seal: RecordSeal) {
        guard !position.isConfirmed, files[position.file].descriptor >= 0 else { return }
        position.isConfirmed = true
        try? put(blocks(of: [], seal))
    }

    /// The next record as it lies in the file.
    private func blocks(of content: [UInt8], _ seal: RecordSeal, isCarried: Bool = false) -> [UInt8] {
        let (round, count) = (position.round, position.count)
        let sealed = seal.close(content, at: Self.place(round, count, isCarried: isCarried))
        var bytes: [UInt8] = []
        let size = Self.blocks(Self.headByteCount + sealed.count)
        bytes.reserveCapacity(size)
        for number in [Self.mark, round, count, UInt64(sealed.count)] { bytes.append(bigEndian: number) }
        bytes += sealed
        bytes += Self.zeroBlock.prefix(size - bytes.count)
        return bytes
    }

    private func put(_ bytes: [UInt8]) throws(SwarmError) {
        guard position.end + bytes.count > files[position.file].byteCount else { return try write(bytes) }
        // Zeros behind it, so that the next ones write over blocks that are there. They are no loss without room.
        let grown = bytes + [UInt8](repeating: 0, count: Self.growthByteCount)
        if (try? write(grown)) == nil { try write(bytes) }
    }

    private func write(_ bytes: [UInt8]) throws(SwarmError) {
        let (file, end) = (files[position.file].descriptor, position.end)
        guard Posix.writeAll(bytes, to: file, at: end) else { throw FileTrouble.error("write", path) }
        files[position.file].byteCount = max(files[position.file].byteCount, end + bytes.count)
    }

    private func openFile() throws(SwarmError) {
        guard files[position.file].descriptor < 0 else { return }
        let opened = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard opened >= 0 else { throw FileTrouble.error("open", path) }
        do throws(SwarmError) { try FileWriter.syncFolder(of: path) } catch {
            close(opened)
            throw error
        }
        files[position.file].descriptor = opened
        files[position.file].byteCount = max(0, Int(lseek(opened, 0, SEEK_END)))
    }

    // MARK: Reading

    /// What was written in that round. The whole files are in memory meanwhile; only a crash leaves some.
    func read(round: UInt64, _ seal: RecordSeal) throws(SwarmError) -> [TailRecord] {
        var found: [TailRecord] = []
        for number in files.indices {
            let records = try read(files[number].path, round, seal)
            if !records.isEmpty { (found, position.file) = (records, number) }
        }
        return found
    }

    private func read(_ path: String, _ round: UInt64, _ seal: RecordSeal) throws(SwarmError) -> [TailRecord] {
        guard let reader = try FileReader(path) else { return [] }
        let bytes = try reader.readAll()
        var records: [TailRecord] = []
        var position = 0
        while let head = Head(bytes, at: position), head.round == round, head.number == UInt64(records.count),
            let content = Self.content(bytes, head, seal)?.bytes
        {
            // A newer record is whole. Taken for a torn one, it would be dropped although it was acknowledged.
            try DataFormat.check(Int(content.first ?? 0), of: path, supported: Int(Self.formatVersion))
            guard let record = Self.decode(content) else { break }
            records.append(record)
            position += Self.blocks(Self.headByteCount + head.byteCount)
        }
        // A later round is the file's that is gone: SQLite's lost its last transaction. Only what was carried comes
        // before the transaction that makes it count.
        while position < bytes.count {
            if let head = Head(bytes, at: position),
                head.round > round || head.round == round && head.number > UInt64(records.count),
                let content = Self.content(bytes, head, seal)
            {
                guard content.isCarried else {
                    throw Damage.error(path, "journal", "a completed write is corrupt")
                }
                newestRound = max(newestRound, head.round)
            }
            position += Self.blockByteCount
        }
        return records
    }

    private struct Head {
        var position: Int
        var round: UInt64
        var number: UInt64
        var byteCount: Int

        init?(_ bytes: [UInt8], at position: Int) {
            guard position + LogTail.headByteCount <= bytes.count else { return nil }
            func number(_ place: Int) -> UInt64 {
                let start = position + 8 * place
                return bytes[start..<start + 8].reduce(0) { $0 << 8 | UInt64($1) }
            }
            guard number(0) == LogTail.mark,
                number(3) <= UInt64(bytes.count - position - LogTail.headByteCount)
            else { return nil }
            (self.position, round, self.number, byteCount) = (position, number(1), number(2), Int(number(3)))
        }
    }

    private static func content(
        _ bytes: [UInt8], _ head: Head, _ seal: RecordSeal
    ) -> (bytes: [UInt8], isCarried: Bool)? {
        let start = head.position + headByteCount
        let sealed = Array(bytes[start..<start + head.byteCount])
        for isCarried in head.number == 0 ? [false, true] : [false] {
            let place = place(head.round, head.number, isCarried: isCarried)
            if let bytes = try? seal.open(sealed, at: place) { return (bytes, isCarried) }
        }
        return nil
    }

    /// Padding is copied from here, which an unoptimized build does far faster than it appends single zeros.
    private static let zeroBlock: [UInt8] = Array(repeating: 0, count: blockByteCount)

    private static func blocks(_ count: Int) -> Int {
        (count + blockByteCount - 1) / blockByteCount * blockByteCount
    }

    private static func place(_ round: UInt64, _ number: UInt64, isCarried: Bool) -> Place {
        Place("write \(number) of round \(round)", kind: isCarried ? 6 : 5, [round, number])
    }

    // MARK: Form

    private static let formatVersion: UInt8 = 1

    /// A version byte; term, vote with a byte before it, the kept index; then for each entry term, kind, length and
    /// payload. All numbers big-endian in 8 bytes.
    static func encode(_ record: TailRecord) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(record.entries.reduce(64) { $0 + $1.payload.count + 17 })
        bytes.append(formatVersion)
        bytes.append(bigEndian: record.hardState.term)
        bytes.append(record.hardState.vote == nil ? 0 : 1)
        bytes.append(bigEndian: record.hardState.vote ?? 0)
        bytes.append(bigEndian: record.kept)
        for entry in record.entries {
            bytes.append(bigEndian: entry.term)
            bytes.append(entry.kind.rawValue)
            bytes.append(bigEndian: UInt64(entry.payload.count))
            bytes += entry.payload
        }
        return bytes
    }

    /// Nil when the bytes are not one well-formed record.
    static func decode(_ bytes: [UInt8]) -> TailRecord? {
        var position = 0
        func take(_ count: Int) -> ArraySlice<UInt8>? {
            guard count >= 0, count <= bytes.count - position else { return nil }
            defer { position += count }
            return bytes[position..<position + count]
        }
        func byte() -> UInt8? { take(1)?.first }
        func number() -> UInt64? { take(8)?.reduce(0) { $0 << 8 | UInt64($1) } }
        guard byte() == formatVersion, let term = number(), let hasVote = byte(), hasVote <= 1, let vote = number(),
            let kept = number()
        else { return nil }
        let hardState = HardState(term: term, vote: hasVote == 1 ? vote : nil)
        var record = TailRecord(hardState: hardState, kept: kept, entries: [])
        while position < bytes.count {
            guard let term = number(), let kind = byte().flatMap(Entry.Kind.init(rawValue:)),
                let payload = number().flatMap({ Int(exactly: $0) }).flatMap(take)
            else { return nil }
            let index = kept + LogIndex(record.entries.count) + 1
            record.entries.append(Entry(term: term, index: index, kind: kind, payload: Array(payload)))
        }
        return record
    }
}

extension [UInt8] {
    mutating func append(bigEndian number: UInt64) {
        for shift in stride(from: 56, through: 0, by: -8) { append(UInt8(truncatingIfNeeded: number >> UInt64(shift))) }
    }
}
