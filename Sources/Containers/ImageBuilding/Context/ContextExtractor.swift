import Archives
import BuildPlanning
import ContainerdRuntime
import Glibc
import SwarmCore
import Synchronization

/// Unpacks an untrusted tar archive, or single files, into an empty folder that nothing else writes to.
///
/// A symbolic link may point anywhere, as in an image. Nothing is written through one.
final class ContextExtractor: Sendable {
    private struct State {
        var open: TreeWriter.PendingFile?
        /// The single files that are not complete yet.
        var files: [UInt32: TreeWriter.PendingFile] = [:]
        var folders: [TarEntry] = []
        var receivedBytes: Int64 = 0
        var entries = 0
        var renamed: String?
    }

    private let root: String
    private let maximumBytes: Int64
    private let controlFiles: Set<String>
    private let state = Mutex(State())
    private var writer: TreeWriter { TreeWriter(root: root, owner: (geteuid(), getegid())) }

    init(root: String, maximumBytes: Int64 = BuildOptions.maximumContextBytes, controlFiles: Set<String> = []) {
        (self.root, self.maximumBytes, self.controlFiles) = (root, maximumBytes, controlFiles)
    }

    deinit {
        for file in state.withLock({ [$0.open] + Array($0.files.values) }) { try? file?.close(isComplete: false) }
    }

    var receivedBytes: Int { Int(state.withLock { $0.receivedBytes }) }

    /// An entry whose name was not UTF-8, and so has changed.
    var renamed: String? { state.withLock { $0.renamed } }

    /// Unpacks a plain archive. `progress` gets the number of bytes so far.
    func unpack(_ source: @escaping ByteSource, progress: @escaping (Int) -> Void = { _ in }) throws {
        var decoder = TarDecoder(entriesMax: 2 * BuildOptions.maximumContextEntries)
        // Docker's client ends without padding when it adds a Dockerfile from outside the context.
        decoder.needsPadding = false
        var total = 0
        let counted: ByteSource = { [maximumBytes] in
            guard let bytes = try source() else { return nil }
            total += bytes.count
            guard total <= maximumBytes else { throw BuildOptions.contextTooLarge }
            progress(total)
            return bytes
        }
        try decoder.decode(counted) { event in
            try state.withLock { state in
                switch event {
                case .skipped(let name): _ = try TarEntry.confined(name)
                case .data(let data): try state.open?.write(data)
                case .entry(let entry):
                    try state.open.take()?.close(isComplete: true)
                    state.open = try add(entry, &state)
                }
            }
        }
        try state.withLock { try $0.open.take()?.close(isComplete: true) }
    }

    func receive(_ events: [ContextEvent]) throws(SwarmError) {
        try state.withLock { state throws(SwarmError) in
            for event in events {
                switch event {
                case .entry(let entry): try add(entry, &state)?.close(isComplete: true)
                case .open(let file, let entry): state.files[file] = try add(entry, &state)
                case .data(let file, let bytes):
                    state.receivedBytes += Int64(bytes.count)
                    guard state.receivedBytes <= maximumBytes else { throw BuildOptions.contextTooLarge }
                    try state.files[file]?.write(bytes)
                case .close(let file): try state.files.removeValue(forKey: file)?.close(isComplete: true)
                }
            }
        }
    }

    func finish() {
        for folder in state.withLock({ $0.folders }) { writer.setTime(of: folder) }
    }

    /// Returns the file to fill, if the entry is one.
    private func add(_ untrusted: TarEntry, _ state: inout State) throws(SwarmError) -> TreeWriter.PendingFile? {
        let entry: TarEntry = try untrusted.confined(keepingSymbolicLinks: true)
        state.entries += 1
        guard entry.sizeBytes <= maximumBytes, state.entries <= BuildOptions.maximumContextEntries else {
            throw BuildOptions.contextTooLarge
        }
        guard !entry.name.isEmpty else { return nil }
        if controlFiles.contains(entry.name) { try ControlFile.checkSize(entry.sizeBytes, of: entry.name) }
        // The later steps of a build open files by their whole path.
        guard root.utf8.count + 1 + entry.name.utf8.count < PATH_MAX else { throw refusal(entry.name, "is too long") }
        if entry.name.unicodeScalars.contains("\u{FFFD}") { state.renamed = entry.name }
        // A folder is never replaced, so what was checked stays true.
        guard try kind(of: entry.name) != S_IFDIR || entry.kind == .folder else {
            throw refusal(entry.name, "replaces a folder")
        }
        if entry.kind == .hardLink, try kind(of: entry.target) != S_IFREG || entry.target == entry.name {
            throw refusal(entry.name, "is a hard link to something that is not a file of the context")
        }
        if entry.kind == .folder { state.folders.append(entry) }
        return try writer.add(entry)
    }

    /// Nil if nothing has that name yet.
    private func kind(of name: String) throws(SwarmError) -> mode_t? {
        guard var folder = try? OpenDirectory(path: root) else { return nil }
        let parts = name.utf8.split(separator: UInt8(ascii: "/")).map { FileName(bytes: Array($0)) }
        for part in parts.dropLast() {
            do throws(FileError) { folder = try folder.directory(part) } catch {
                if error.number == ENOENT { return nil }
                throw refusal(name, "leads through a link or a file")
            }
        }
        guard let last = parts.last else { return S_IFDIR }
        return (try? folder.status(of: last)).map { $0.st_mode & S_IFMT }
    }

    private func refusal(_ name: String, _ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "the build context is refused: its entry \(name.debugDescription) \(reason)")
    }
}
