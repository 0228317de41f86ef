import FoundationEssentials
import Glibc
import HostSystem
import LogDrivers
import Ports

/// The files of one log: the current one, and the rotated ones `PATH.1`, `PATH.2.gz` and so on.
struct LogFileSet: Sendable {
    private struct Rotated {
        var generation = 0
        /// The name without the suffixes for age and compression.
        var base: String
        var age: Int
        var isCompressed = false
        var size = 0
        var birth: Int64 = 0

        var path: String { base + (age == 0 ? "" : ".\(age)") + (isCompressed ? ".gz" : "") }
    }

    /// A rotated file, and the temporary file that its compressed form is written to.
    struct Compression: Sendable {
        let source: LogPart
        let target: Int32
    }

    private let path: String
    let retention: LogRetention
    /// Oldest first.
    private var rotated: [Rotated] = []
    private var descriptor: Int32 = -1
    private var isClosed: Bool
    /// Written since the last look at the disk.
    private var uncheckedBytes = 0
    private(set) var size = 0
    /// The time of the current file's first record; 0 while it is empty.
    private(set) var birth: Int64 = 0
    private(set) var generation = 0
    /// The end of the file that was discarded last.
    private(set) var discarded: LogPosition?
    /// The birth of the file that another program truncated last.
    private(set) var truncated: Int64?

    init(path: String, retention: LogRetention, isClosed: Bool) {
        (self.path, self.retention) = (path, retention)
        self.isClosed = isClosed
        rotated = Self.find(path)
        if let current = rotated.last, current.path == path {
            (size, birth) = (current.size, current.birth)
            rotated.removeLast()
        }
        for index in rotated.indices { rotated[index].generation = index }
        generation = rotated.count
        openCurrent()
    }

    /// No file is created or written afterwards, so the directory can be removed.
    mutating func close() {
        if descriptor >= 0 { Glibc.close(descriptor) }
        (descriptor, isClosed) = (-1, true)
    }

    // MARK: Writing

    /// Checks the current file's size. Operators and logrotate's `copytruncate` empty log files in place.
    mutating func refresh() {
        if descriptor < 0 { openCurrent() }
        guard descriptor >= 0, case let actual = FileBytes.size(descriptor), actual != size else { return }
        if actual < size {
            truncated = birth
            generation += 1
        }
        (size, birth) = (actual, Self.firstTime(descriptor))
    }

    /// Appends whole records. A full disk costs lines of the log; the container goes on.
    mutating func write(_ records: ArraySlice<UInt8>, firstTime: Int64) {
        guard descriptor >= 0, !records.isEmpty else { return }
        guard FileBytes.write(records, to: descriptor) else {
            // No half of a record stays: the next one would continue it.
            ftruncate(descriptor, off_t(size))
            return
        }
        if size == 0 { birth = firstTime }
        size += records.count
        uncheckedBytes += records.count
    }

    /// A large log that grows into the disk's reserve loses its oldest file early, whatever its retention.
    mutating func keepReserve() {
        guard uncheckedBytes >= 1 << 20, !isClosed else { return }
        uncheckedBytes = 0
        guard let space = FreeSpace(at: path), space.free.bytes < space.reserve.bytes,
            filesOnDisk().map(\.bytes).reduce(0, +) > space.reserve.bytes / 4
        else { return }
        if rotated.isEmpty { rotate() }
        if !rotated.isEmpty { discardOldest() }
    }

    private mutating func discardOldest() {
        let oldest = rotated.removeFirst()
        unsafe unlink(oldest.path)
        if oldest.size > 0 { discarded = LogPosition(file: oldest.birth, offset: oldest.size) }
    }

    mutating func rotate() {
        guard descriptor >= 0, size > 0 else { return }
        Glibc.close(descriptor)
        rotated.append(Rotated(generation: generation, base: path, age: 0, size: size, birth: birth))
        while rotated.count >= retention.filesMax { discardOldest() }
        for index in rotated.indices {
            let before = rotated[index].path
            rotated[index].age += 1
            unsafe rename(before, rotated[index].path)
        }
        (size, birth, generation) = (0, 0, generation + 1)
        openCurrent()
    }

    private mutating func openCurrent() {
        descriptor = isClosed ? -1 : unsafe open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o640)
    }

    // MARK: Reading

    /// Opens the files from `generation` on, oldest first. The last is the current one.
    func openParts(from generation: Int) -> [LogPart] {
        let current = Rotated(generation: self.generation, base: path, age: 0, size: size, birth: birth)
        return (rotated + [current]).filter { $0.generation >= generation }.compactMap(Self.openPart)
    }

    func filesOnDisk() -> [(path: String, bytes: Int)] {
        (rotated.map(\.path) + [path]).compactMap { path in
            var status = stat()
            return unsafe stat(path, &status) == 0 && status.st_size > 0 ? (path, Int(status.st_size)) : nil
        }
    }

    /// The generation of the file whose first record has the time `birth`.
    func generation(birth: Int64) -> Int? {
        size > 0 && birth == self.birth ? generation : rotated.first { $0.size > 0 && $0.birth == birth }?.generation
    }

    private static func openPart(_ file: Rotated) -> LogPart? {
        let descriptor = unsafe open(file.path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        return LogPart(
            generation: file.generation, descriptor: descriptor, size: file.size, birth: file.birth,
            compressed: file.isCompressed ? CompressedLog() : nil)
    }

    // MARK: Compressing

    /// The newest file that waits for compression.
    private var uncompressed: Rotated? {
        guard retention.compresses, !isClosed else { return nil }
        return rotated.last { !$0.isCompressed && $0.size > 0 }
    }

    var needsCompression: Bool { uncompressed != nil }

    /// A name that the patterns of log shippers do not match.
    private var temporaryPath: String { Self.directory(of: path) + ".compressing" }

    func beginCompression() -> Compression? {
        guard let source = uncompressed.flatMap(Self.openPart) else { return nil }
        let target = unsafe open(temporaryPath, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o640)
        guard target >= 0 else {
            Glibc.close(source.descriptor)
            return nil
        }
        return Compression(source: source, target: target)
    }

    /// Puts the compressed file in place, under the name that its source has by now. Returns false on failure.
    mutating func endCompression(_ job: Compression, isWritten: Bool) -> Bool {
        Glibc.close(job.source.descriptor)
        Glibc.close(job.target)
        defer { unsafe unlink(temporaryPath) }
        guard isWritten, !isClosed else { return false }
        guard let index = rotated.firstIndex(where: { $0.generation == job.source.generation }) else { return true }
        guard unsafe rename(temporaryPath, rotated[index].path + ".gz") == 0 else { return false }
        unsafe unlink(rotated[index].path)
        rotated[index].isCompressed = true
        return true
    }

    // MARK: Loading

    /// SIGKILL can end a write in the middle of a record.
    static func removeIncompleteRecord(at path: String) {
        let descriptor = unsafe open(path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { Glibc.close(descriptor) }
        var part = LogPart(generation: 0, descriptor: descriptor, size: FileBytes.size(descriptor), birth: 0)
        guard part.size > 0, part.read(at: part.size - 1, count: 1) != [UInt8(ascii: "\n")] else { return }
        _ = part.visitBackwards { _, offset in
            ftruncate(descriptor, off_t(offset))
            return false
        }
    }

    /// With its trailing slash.
    private static func directory(of path: String) -> String {
        path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
    }

    /// The files of the log at `base`, oldest first.
    private static func find(_ base: String) -> [Rotated] {
        let directory = directory(of: base)
        var files: [Int: Rotated] = [:]
        for name in ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted() {
            let path = directory + name
            let age = Int(path.dropFirst(base.count + 1).prefix { $0.isNumber }) ?? 0
            var file = Rotated(base: base, age: age, isCompressed: age > 0 && name.hasSuffix(".gz"))
            guard file.path == path, age < Int32.max, measure(&file) else { continue }
            // A crash at the end of a compression leaves both forms. The compressed one sorts later.
            if let duplicate = files.updateValue(file, forKey: age) { unsafe unlink(duplicate.path) }
        }
        return files.values.sorted { $0.age > $1.age }
    }

    private static func measure(_ file: inout Rotated) -> Bool {
        let descriptor = unsafe open(file.path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { Glibc.close(descriptor) }
        if file.isCompressed {
            guard let header = CompressedLog.header(descriptor) else { return false }
            (file.size, file.birth) = (header.fileBytes, header.birth)
            return true
        }
        removeTrailingZeros(of: file.path, descriptor)
        // A record that a power failure cut short is ended, so that the next one does not continue it.
        let (size, newline) = (FileBytes.size(descriptor), [UInt8(ascii: "\n")])
        if size > 0, FileBytes.read(descriptor, at: size - 1, count: 1) != newline,
            case let writer = unsafe open(file.path, O_WRONLY | O_APPEND | O_CLOEXEC), writer >= 0
        {
            _ = FileBytes.write(newline[...], to: writer)
            Glibc.close(writer)
        }
        (file.size, file.birth) = (FileBytes.size(descriptor), firstTime(descriptor))
        return true
    }

    /// A power failure can keep a file's new size without its new data. Log shippers stop at such bytes.
    private static func removeTrailingZeros(of path: String, _ descriptor: Int32) {
        var end = FileBytes.size(descriptor)
        guard end > 0, FileBytes.read(descriptor, at: end - 1, count: 1) == [0] else { return }
        while end > 0 {
            let start = max(end - LogPart.chunkBytes, 0)
            let block = FileBytes.read(descriptor, at: start, count: end - start)
            guard block.count == end - start else { return }
            end = block.lastIndex { $0 != 0 }.map { start + $0 + 1 } ?? start
            if end > start { break }
        }
        unsafe truncate(path, off_t(end))
    }

    /// The time of the first intact record; 0 for a file without one.
    private static func firstTime(_ descriptor: Int32) -> Int64 {
        var parser = LogRecordParser()
        for count in [512, 8 << 10, 1 << 20] {
            let bytes = FileBytes.read(descriptor, at: 0, count: count)
            for record in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).dropLast() {
                if let line = parser.parse(record) { return line.time.nanoseconds }
            }
            if bytes.count < count { break }
        }
        return 0
    }
}
