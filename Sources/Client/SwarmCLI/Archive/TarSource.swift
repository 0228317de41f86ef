import Archives
import NIOCore
import NIOPosix
import SwarmCore

#if canImport(Glibc)
    import Glibc
#endif

/// A file or a folder of this machine as a tar archive, read only as fast as it is taken.
struct TarSource: AsyncSequence, Sendable {
    typealias Element = ByteBuffer
    typealias Failure = any Error

    /// How much of a file is read at once.
    private static let chunkBytes = 256 << 10

    fileprivate struct Item: Sendable {
        var path: String
        var entry: TarEntry
    }
    private let items: [Item]
    /// Of all files together.
    let sizeBytes: Int64
    /// Whole entries that come before the files.
    var leadingBytes: [UInt8] = []

    enum Choice {
        case take, leave
        /// A folder that is left out, except for what is chosen inside it.
        case lookInside
    }

    /// - Parameters:
    ///   - name: what the file or folder is called in the archive; empty for what a folder has, without itself.
    ///   - keepsOwners: whether files keep their numbers; else they belong to root.
    init(
        _ path: String, named name: String, keepsOwners: Bool, keepsHardLinks: Bool = false,
        choose: (String) -> Choice = { _ in .take }
    ) throws(SwarmError) {
        var (found, pending) = ([Item](), [(path: path, name: name)])
        var firstNames: [[UInt64]: String] = [:]
        while let next = pending.popLast() {
            let choice = next.name.isEmpty ? .take : choose(next.name)
            guard choice != .leave else { continue }
            var about = stat()
            guard unsafe lstat(next.path, &about) == 0 else {
                let isMangled = next.name.unicodeScalars.contains("\u{FFFD}")
                let reason = isMangled ? "its name is not UTF-8: rename it" : LocalFile.reason(errno)
                throw SwarmError(.notFound, "lstat \(next.path): \(reason)")
            }
            if choice == .take, var entry = try Self.entry(next.path, next.name, about, keepsOwners) {
                if keepsHardLinks, entry.kind == .file, about.st_nlink > 1 {
                    let inode = [UInt64(about.st_dev), UInt64(about.st_ino)]
                    if let first = firstNames[inode] {
                        (entry.kind, entry.target, entry.sizeBytes) = (.hardLink, first, 0)
                    } else {
                        firstNames[inode] = next.name
                    }
                }
                found.append(Item(path: next.path, entry: entry))
            }
            guard about.st_mode & S_IFMT == S_IFDIR else { continue }
            for child in try LocalFile.names(in: next.path).reversed() {
                pending.append((next.path + "/" + child, next.name.isEmpty ? child : next.name + "/" + child))
            }
        }
        items = found
        sizeBytes = found.reduce(0) { $0.saturatingAdd($1.entry.sizeBytes) }
    }

    private static func entry(
        _ path: String, _ name: String, _ about: stat, _ keepsOwners: Bool
    ) throws(SwarmError) -> TarEntry? {
        let kind: TarEntry.Kind
        switch about.st_mode & S_IFMT {
        case S_IFREG: kind = .file
        case S_IFLNK: kind = .symbolicLink
        case S_IFDIR: kind = .folder
        // A socket is of use to the process alone that made it; devices and pipes are this machine's.
        default: return nil
        }
        guard !name.isEmpty else { return nil }
        var entry = TarEntry(name: name, kind: kind, mode: about.st_mode)
        if keepsOwners { (entry.uid, entry.gid) = (Int64(about.st_uid), Int64(about.st_gid)) }
        entry.modified = Int64(about.st_mtim.tv_sec)
        if kind == .file { entry.sizeBytes = Int64(about.st_size) }
        if kind == .symbolicLink { entry.target = try LocalFile.target(of: path) }
        return entry
    }

    struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var rest: ArraySlice<Item>
        fileprivate var leadingBytes: [UInt8]
        fileprivate var open: (descriptor: CInt, path: String, rest: Int64, padding: Int)?
        fileprivate var hasEnded = false

        /// Small files go together, since each piece costs the receiver a change of threads.
        mutating func next() async throws -> ByteBuffer? {
            guard var buffer = try await piece() else { return nil }
            while buffer.readableBytes < TarSource.chunkBytes, let more = try await piece() {
                buffer.writeImmutableBuffer(more)
            }
            return buffer
        }

        private mutating func piece() async throws -> ByteBuffer? {
            if !leadingBytes.isEmpty { return ByteBuffer(bytes: exchange(&leadingBytes, with: [])) }
            if let file = open { return try await part(of: file) }
            guard let item = rest.popFirst() else {
                guard !hasEnded else { return nil }
                hasEnded = true
                return ByteBuffer(bytes: TarEncoder.end)
            }
            if item.entry.kind == .file, item.entry.sizeBytes > 0 {
                let size = item.entry.sizeBytes
                open = (try TextFile.open(item.path), item.path, size, TarEncoder.padding(after: size).count)
            }
            return ByteBuffer(bytes: try TarEncoder.header(item.entry))
        }

        private mutating func part(
            of file: (descriptor: CInt, path: String, rest: Int64, padding: Int)
        ) async throws -> ByteBuffer {
            let count = Int(clamping: Swift.min(file.rest, Int64(TarSource.chunkBytes)))
            var buffer = try await NIOThreadPool.singleton.runIfActive {
                try LocalFile.read(file.descriptor, count, of: file.path)
            }
            let read = Int64(buffer.readableBytes)
            guard read > 0 else {
                close(file.descriptor)
                open = nil
                throw SwarmError(.unknown, "\(file.path) became shorter while it was copied")
            }
            if file.rest > read {
                open?.rest -= read
            } else {
                close(file.descriptor)
                open = nil
                buffer.writeRepeatingByte(0, count: file.padding)
            }
            return buffer
        }
    }

    func makeAsyncIterator() -> AsyncIterator { AsyncIterator(rest: items[...], leadingBytes: leadingBytes) }
}
