import CArchive
package import SwarmCore

/// Writes a tar archive: each entry's header, content and padding, and then `end`.
///
/// libarchive makes only the headers, so that no content is copied for it.
package enum TarEncoder {
    static let blockBytes = 512
    package static let end = [UInt8](repeating: 0, count: 2 * blockBytes)

    /// The format is GNU's, because libarchive converts the names of pax by the locale.
    package static func header(_ entry: TarEntry) throws(SwarmError) -> [UInt8] {
        let header = unsafe archive_entry_new()
        defer { unsafe archive_entry_free(header) }
        let type = entry.kind == .folder ? S_IFDIR : entry.kind == .symbolicLink ? S_IFLNK : S_IFREG
        unsafe archive_entry_copy_pathname(header, entry.name)
        unsafe archive_entry_set_mode(header, mode_t(type) | entry.mode & 0o7777)
        unsafe archive_entry_set_uid(header, entry.uid)
        unsafe archive_entry_set_gid(header, entry.gid)
        unsafe archive_entry_set_size(header, entry.sizeBytes)
        unsafe archive_entry_set_mtime(header, Int(entry.modified), 0)
        if entry.kind == .hardLink { unsafe archive_entry_copy_hardlink(header, entry.target) }
        if entry.kind == .symbolicLink { unsafe archive_entry_copy_symlink(header, entry.target) }
        // A long name and a long target each add a header and padding.
        let capacity = 6 * blockBytes + entry.name.utf8.count + entry.target.utf8.count
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
            let writer = unsafe archive_write_new()
            unsafe archive_write_set_format_gnutar(writer)
            unsafe archive_write_set_bytes_per_block(writer, 0)
            unsafe archive_write_open_memory(writer, buffer.baseAddress, capacity, nil)
            if unsafe archive_write_header(writer, header) == ARCHIVE_OK {
                count = Int(unsafe archive_filter_bytes(writer, 0))
            }
            // This writes zeros for the missing content, but only until the buffer is full.
            unsafe archive_write_free(writer)
        }
        guard !bytes.isEmpty else { throw SwarmError(.invalidArgument, "a tar header cannot describe \(entry.name)") }
        return bytes
    }

    /// A whole entry for a file that is in memory.
    package static func file(_ name: String, mode: UInt32 = 0o644, content: [UInt8]) throws(SwarmError) -> [UInt8] {
        let entry = TarEntry(name: name, kind: .file, mode: mode, sizeBytes: Int64(content.count))
        return try header(entry) + content + padding(after: entry.sizeBytes)
    }

    /// The zeros that fill the last block of a file.
    package static func padding(after sizeBytes: Int64) -> [UInt8] {
        [UInt8](repeating: 0, count: Int(-sizeBytes & Int64(blockBytes - 1)))
    }
}
