import CArchive
import SwarmCore

/// Returns the next piece of a stream, or nil at its end.
package typealias ByteSource = () throws -> [UInt8]?

/// A reader of libarchive that pulls its bytes from a source.
@safe package final class ArchiveInput {
    private typealias Start = UnsafeMutablePointer<UnsafeRawPointer?>

    package let handle: OpaquePointer = unsafe archive_read_new()
    /// Whether libarchive has asked for more than the source had.
    package private(set) var hasEnded = false
    private let source: ByteSource
    /// libarchive reads this array in place until it asks for the next.
    private var piece: [UInt8] = []
    private var failure: (any Error)?

    package init(_ source: @escaping ByteSource) { self.source = source }

    deinit { unsafe archive_read_free(handle) }

    /// libarchive's words for its last failure.
    package var reason: String { unsafe archive_error_string(handle).map { unsafe String(cString: $0) } ?? "no reason" }

    /// Reads the first bytes. Returns whether they have one of the formats that the handle supports.
    package func open() throws -> Bool {
        let read: @convention(c) (OpaquePointer?, UnsafeMutableRawPointer?, Start?) -> Int = { _, context, start in
            guard let context = unsafe context else { return -1 }
            return unsafe Unmanaged<ArchiveInput>.fromOpaque(context).takeUnretainedValue().refill(start)
        }
        let context = unsafe Unmanaged.passUnretained(self).toOpaque()
        return try checked(unsafe archive_read_open(handle, context, nil, read, nil)) == ARCHIVE_OK
    }

    /// Returns the status of a call of libarchive, unless the source threw an error during it.
    package func checked(_ status: Int32) throws -> Int32 {
        if let failure { throw failure }
        return status
    }

    /// The next bytes of the current entry, and their offset in it.
    package func block() throws -> (status: Int32, bytes: [UInt8], offset: Int64) {
        var start: UnsafeRawPointer? = nil
        var count = 0
        var offset: Int64 = 0
        let status = try checked(unsafe archive_read_data_block(handle, &start, &count, &offset))
        guard status == ARCHIVE_OK else { return (status, [], offset) }
        // Most pieces of a large file pass through whole, and need no copy.
        let isPiece = unsafe piece.withUnsafeBytes { unsafe $0.baseAddress == start && $0.count == count }
        return (status, isPiece ? piece : unsafe Array(UnsafeRawBufferPointer(start: start, count: count)), offset)
    }

    private func refill(_ start: Start?) -> Int {
        piece = []
        while piece.isEmpty, !hasEnded, failure == nil {
            do { if let more = try source() { piece = more } else { hasEnded = true } } catch { failure = error }
        }
        unsafe start?.pointee = piece.withUnsafeBytes { $0.baseAddress }
        return failure == nil ? piece.count : -1
    }
}
