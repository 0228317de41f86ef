package import Archives
import CArchive
import SwarmCore

/// The compressed formats that Docker takes.
package enum Compression: CaseIterable {
    case gzip, bzip2, xz, zstd

    /// libarchive sets no limit on the dictionary of xz, so the memory in use can grow with the output.
    static let xzBytesMax: Int64 = 256 << 20

    /// libarchive's own detection is not used, because it unpacks what is compressed again, up to 25 times.
    package init?(start: [UInt8]) {
        if start.starts(with: [0x1f, 0x8b]) {
            self = .gzip
        } else if start.starts(with: "BZh".utf8) {
            self = .bzip2
        } else if start.starts(with: [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0]) {
            self = .xz
        } else if start.starts(with: [0x28, 0xb5, 0x2f, 0xfd])
            // A skippable frame (RFC 8878, section 3.1.2).
            || start.dropFirst().starts(with: [0x2a, 0x4d, 0x18]) && start[0] >> 4 == 5
        {
            self = .zstd
        } else {
            return nil
        }
    }

    /// The end of the media type of a layer that begins with these bytes: `+gzip`, `+zstd` or nothing.
    static func suffix(_ start: [UInt8]) -> String {
        switch Self(start: start) {
        case .gzip: "+gzip"
        case .zstd: "+zstd"
        default: ""
        }
    }

    /// Takes one compression off a tar archive, if it has one.
    package static func remove(
        from source: @escaping ByteSource, among formats: [Self] = allCases
    ) throws -> ByteSource {
        var start: [UInt8] = []
        while start.count < 512, let more = try source() { start += more }
        var unread: [UInt8]? = start
        let whole: ByteSource = { try unread.take() ?? source() }
        // The name of the first file may look like a compression.
        guard let format = Self(start: start), formats.contains(format), !TarDecoder.beginsArchive(start) else {
            return whole
        }
        switch format {
        case .gzip: return GzipInflater(whole).next
        case .bzip2: return try filter(whole, ARCHIVE_FILTER_BZIP2, isBuiltIn: unsafe archive_bzlib_version() != nil)
        case .xz: return try filter(whole, ARCHIVE_FILTER_XZ, isBuiltIn: unsafe archive_liblzma_version() != nil)
        case .zstd: return try filter(whole, ARCHIVE_FILTER_ZSTD, isBuiltIn: unsafe archive_libzstd_version() != nil)
        }
    }

    /// For a filter that is not built in, libarchive would run a program.
    private static func filter(_ source: @escaping ByteSource, _ code: Int32, isBuiltIn: Bool) throws -> ByteSource {
        var (receivedBytes, paddingStart): (Int64, Int64) = (0, 0)
        let watched: ByteSource = {
            guard let piece = try source() else { return nil }
            if let last = piece.lastIndex(where: { $0 != 0 }) { paddingStart = receivedBytes + Int64(last) + 1 }
            receivedBytes += Int64(piece.count)
            return piece
        }
        let input = ArchiveInput(watched)
        guard isBuiltIn, unsafe archive_read_append_filter(input.handle, code) == ARCHIVE_OK else {
            throw SwarmError(.unimplemented, "the node's libarchive lacks the archive's compression: use gzip")
        }
        unsafe archive_read_support_format_raw(input.handle)
        var header: OpaquePointer?
        guard try input.open(), try input.checked(unsafe archive_read_next_header(input.handle, &header)) == ARCHIVE_OK
        else { throw input.hasEnded ? truncated : fault(code == ARCHIVE_FILTER_ZSTD ? largeWindow : nil) }
        return {
            let (status, bytes, offset) = try input.block()
            guard status >= ARCHIVE_OK else { throw input.hasEnded ? truncated : fault(input.reason) }
            guard code != ARCHIVE_FILTER_XZ || offset + Int64(bytes.count) <= xzBytesMax else {
                throw SwarmError(
                    .invalidArgument, "the xz archive unpacks to more than \(xzBytesMax >> 20) MiB: use gzip or zstd")
            }
            guard status == ARCHIVE_EOF else { return bytes }
            // libarchive ignores what follows a stream of bzip2, unless that is the whole header of another.
            // Only zeros may follow, with which bsdtar fills its last block.
            let end = unsafe archive_filter_bytes(input.handle, -1)
            while paddingStart <= end, !input.hasEnded, try watched() != nil {}
            guard end < paddingStart else { return nil }
            throw input.hasEnded ? truncated : fault("other bytes follow its end")
        }
    }

    private static let largeWindow = "or its window is over 128 MiB: compress it without --long"
    static let truncated = SwarmError(.invalidArgument, "the compressed archive ends early: unexpected EOF")

    static func fault(_ cause: String?) -> SwarmError {
        SwarmError(.invalidArgument, "the compressed archive is damaged", cause: cause)
    }
}
