import BuildPlanning
import Glibc
import SwarmCore
import Synchronization

/// Unpacks an untrusted tar archive into an empty folder that nothing else writes to.
///
/// A symbolic link may point anywhere, as in an image. Nothing is written through one.
final class ContextExtractor: Sendable {
    private struct State {
        var decoder = TarDecoder(headersMax: 2 * BuildOptions.maximumContextEntries)
        var open: (file: Int32, entry: TarEntry)?
        var folders: [TarEntry] = []
        var receivedBytes: Int64 = 0
        var entries = 0
        var renamed: String?
    }

    private let root: String
    private let maximumBytes: Int64
    private let state = Mutex(State())

    init(root: String, maximumBytes: Int64 = BuildOptions.maximumContextBytes) {
        (self.root, self.maximumBytes) = (root, maximumBytes)
    }

    deinit { if let file = state.withLock({ $0.open?.file }) { close(file) } }

    /// An entry whose name was not UTF-8, and so has changed.
    var renamed: String? { state.withLock { $0.renamed } }

    func receive(_ bytes: [UInt8]) throws(SwarmError) {
        try state.withLock { state throws(SwarmError) in
            state.receivedBytes += Int64(bytes.count)
            guard state.receivedBytes <= maximumBytes else { throw BuildOptions.contextTooLarge }
            for event in try state.decoder.receive(bytes) {
                switch event {
                case .skipped(let name): _ = try TarEntry.confined(name)
                case .data(let data): if let open = state.open { try Files.write(data, to: open.file, open.entry.name) }
                case .entry(let entry): try add(entry.confined(keepingSymbolicLinks: true), &state)
                }
            }
        }
    }

    func finish() throws(SwarmError) {
        try state.withLock { state throws(SwarmError) in
            closeFile(&state)
            // Docker's client ends without padding when it adds a Dockerfile from outside the context.
            let padding = [UInt8](repeating: 0, count: Int((512 - state.receivedBytes % 512) % 512))
            guard (try? state.decoder.receive(padding))?.isEmpty == true, state.decoder.isWhole else {
                throw SwarmError(.invalidArgument, "the build context is not a tar archive, or it ends early")
            }
            for folder in state.folders { setTime(folder) }
        }
    }

    private func add(_ entry: TarEntry, _ state: inout State) throws(SwarmError) {
        closeFile(&state)
        state.entries += 1
        guard entry.sizeBytes <= maximumBytes, state.entries <= BuildOptions.maximumContextEntries else {
            throw BuildOptions.contextTooLarge
        }
        guard !entry.name.isEmpty else { return }
        if entry.name.unicodeScalars.contains("\u{FFFD}") { state.renamed = entry.name }
        try makeParents(of: entry.name)
        let (path, mode) = (root + "/" + entry.name, mode_t(entry.mode & 0o7777))
        // A folder is never replaced, so what was checked stays true.
        guard entry.kind == .folder || Files.kind(path) != S_IFDIR else {
            throw refusal(entry.name, "replaces a folder")
        }
        unsafe unlink(path)
        switch entry.kind {
        case .file: state.open = (try Files.create(path, mode: mode), entry)
        case .folder:
            guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else { throw Files.failure("create", entry.name) }
            unsafe chmod(path, mode)
            state.folders.append(entry)
        case .symbolicLink:
            guard unsafe symlink(entry.target, path) == 0 else { throw Files.failure("create", entry.name) }
            setTime(entry)
        case .hardLink:
            try makeParents(of: entry.target)
            guard Files.kind(root + "/" + entry.target) == S_IFREG, unsafe link(root + "/" + entry.target, path) == 0
            else { throw refusal(entry.name, "is a hard link to something that is not a file of the context") }
        }
    }

    private func makeParents(of name: String) throws(SwarmError) {
        var path = root
        for part in name.utf8.split(separator: UInt8(ascii: "/")).dropLast() {
            path += "/" + String(decoding: part, as: UTF8.self)
            guard let kind = Files.kind(path) else {
                guard unsafe mkdir(path, 0o700) == 0 else { throw Files.failure("create the folder of", name) }
                unsafe chmod(path, 0o755)
                continue
            }
            guard kind == S_IFDIR else { throw refusal(name, "leads through a link or a file") }
        }
    }

    private func closeFile(_ state: inout State) {
        guard let open = state.open.take() else { return }
        close(open.file)
        setTime(open.entry)
    }

    private func setTime(_ entry: TarEntry) {
        let time = timespec(tv_sec: Int(entry.modified), tv_nsec: 0)
        unsafe utimensat(AT_FDCWD, root + "/" + entry.name, [time, time], AT_SYMLINK_NOFOLLOW)
    }

    private func refusal(_ name: String, _ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "the build context is refused: its entry \(name.debugDescription) \(reason)")
    }
}
