import CArchive
package import SwarmCore

/// Reads a plain tar archive with libarchive. Names are returned unchecked: see `TarEntry.confined`.
///
/// Extended attributes are skipped.
package struct TarDecoder: Sendable {
    package enum Event: Sendable, Equatable {
        case entry(TarEntry)
        /// Content of the last entry.
        case data([UInt8])
        /// The name of an entry whose kind is not supported, such as a device or a pipe.
        case skipped(String)
    }

    /// Bounds all headers of one entry. libarchive refuses a single one above 1 MiB, but keeps any map of holes.
    private static let headerBytesMax: Int64 = 3 << 20
    private static let kinds: [Int32: TarEntry.Kind] = [S_IFREG: .file, S_IFDIR: .folder, S_IFLNK: .symbolicLink]

    private let entriesMax: Int
    private let entryBytesMax: Int64
    /// Whether an input without bytes is an archive without entries.
    package var allowsNoBytes = true
    /// Whether the last file must be followed by the zeros that fill its block.
    package var needsPadding = true

    package init(entriesMax: Int = .max, entryBytesMax: Int64 = 1 << 62) {
        self.entriesMax = entriesMax
        self.entryBytesMax = entryBytesMax
    }

    /// Whether these bytes begin with the header of an entry.
    package static func beginsArchive(_ start: [UInt8]) -> Bool {
        var rest: [UInt8]? = start
        let input = ArchiveInput { rest.take() }
        unsafe archive_read_support_format_tar(input.handle)
        return start.prefix(TarEncoder.blockBytes).contains { $0 != 0 } && (try? input.open()) == true
    }

    /// The events of a whole archive that is in memory.
    package func events(in archive: [UInt8]) throws(SwarmError) -> [Event] {
        var rest: [UInt8]? = archive
        var events: [Event] = []
        do { try decode({ rest.take() }, to: { events.append($0) }) } catch {
            throw error as? SwarmError ?? SwarmError(.internal, "\(error)")
        }
        return events
    }

    /// Also reads what follows the end marker, so that the source verifies its checksum.
    package func decode(_ source: @escaping ByteSource, to deliver: (Event) throws -> Void) throws {
        var receivedBytes: Int64 = 0
        var headerEnd = Int64.max
        let input = ArchiveInput {
            guard receivedBytes < headerEnd else { throw Self.refusal("has an entry with over 3 MiB of headers") }
            let piece = try source()
            receivedBytes += Int64(piece?.count ?? 0)
            return piece
        }
        unsafe archive_read_support_format_tar(input.handle)
        if allowsNoBytes { unsafe archive_read_support_format_empty(input.handle) }
        guard try input.open() else {
            throw input.hasEnded ? Self.refusal("is not a tar file or ends early: unexpected EOF") : Self.fault(input)
        }
        for count in 0... {
            headerEnd = unsafe archive_filter_bytes(input.handle, 0) + Self.headerBytesMax
            guard let event = try nextHeader(input) else { break }
            headerEnd = .max
            guard count < entriesMax else { throw Self.refusal("has more than \(entriesMax) entries") }
            try deliver(event)
            if case .entry(let entry) = event { try readContent(of: entry, input, to: deliver) }
            if try input.checked(unsafe archive_read_data_skip(input.handle)) != ARCHIVE_OK {
                guard input.hasEnded, !needsPadding else { throw Self.fault(input) }
                break
            }
        }
        while !input.hasEnded, try source() != nil {}
    }

    private func nextHeader(_ input: ArchiveInput) throws -> Event? {
        var header: OpaquePointer?
        let status = try input.checked(unsafe archive_read_next_header(input.handle, &header))
        guard status != ARCHIVE_EOF else { return nil }
        // In the C locale, libarchive cannot convert a pax name that is not ASCII. It warns, and keeps the bytes.
        guard unsafe status == ARCHIVE_OK || status == ARCHIVE_WARN && archive_errno(input.handle) == EILSEQ,
            let path = unsafe archive_entry_pathname(header)
        else { throw Self.fault(input) }
        var name = unsafe String(cString: path)
        while name.hasSuffix("/") && name != "/" { name.removeLast() }
        let size = unsafe archive_entry_size(header)
        guard (0...entryBytesMax).contains(size) else { throw Self.refusal("has an entry of \(size) bytes") }
        let original = unsafe archive_entry_hardlink(header)
        let type = Int32(unsafe archive_entry_filetype(header))
        guard let kind = unsafe original == nil ? Self.kinds[type] : .hardLink else { return .skipped(name) }
        let mode = unsafe Self.mode(of: header)
        var entry = TarEntry(name: name, kind: kind, mode: mode, sizeBytes: kind == .file ? size : 0)
        entry.uid = unsafe archive_entry_uid(header)
        entry.gid = unsafe archive_entry_gid(header)
        entry.modified = Int64(unsafe archive_entry_mtime(header))
        let target = unsafe original ?? archive_entry_symlink(header)
        entry.target = unsafe target.map { unsafe String(cString: $0) } ?? ""
        return .entry(entry)
    }

    /// libarchive takes the group's rights from an ACL without its mask, which would open a file that `chmod` closed.
    private static func mode(of header: OpaquePointer?) -> UInt32 {
        var mode = unsafe archive_entry_perm(header)
        var rights: Int32 = 0
        var tag: Int32 = 0
        var unused: (type: Int32, id: Int32, name: UnsafePointer<CChar>?) = (0, 0, nil)
        unsafe archive_entry_acl_reset(header, ARCHIVE_ENTRY_ACL_TYPE_ACCESS)
        while unsafe archive_entry_acl_next(
            header, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, &unused.type, &rights, &tag, &unused.id, &unused.name) == ARCHIVE_OK
        {
            if tag == ARCHIVE_ENTRY_ACL_MASK { mode &= ~0o070 | UInt32(rights & 7) << 3 }
        }
        return mode
    }

    /// Holes are refused, because a few bytes of them could fill the disk.
    private func readContent(of entry: TarEntry, _ input: ArchiveInput, to deliver: (Event) throws -> Void) throws {
        var position: Int64 = 0
        while position < entry.sizeBytes {
            let (status, bytes, offset) = try input.block()
            guard status >= ARCHIVE_OK else { throw Self.fault(input) }
            guard status == ARCHIVE_OK, offset == position, bytes.count <= entry.sizeBytes - position else {
                throw Self.refusal("has the sparse file \(entry.name), which is not supported: pack it without holes")
            }
            position += Int64(bytes.count)
            try deliver(.data(bytes))
        }
    }

    /// Ends with Docker's message, which scripts may match on.
    private static func fault(_ input: ArchiveInput) -> SwarmError {
        guard !input.hasEnded else { return refusal("ends early: unexpected EOF") }
        return refusal("is not a tar file (\(input.reason)): archive/tar: invalid tar header")
    }

    private static func refusal(_ fault: String) -> SwarmError { SwarmError(.invalidArgument, "the archive \(fault)") }
}
