import Archives
import CZlib
import SwarmCore

/// Decompresses a gzip stream (RFC 1952) piece by piece, with zlib. libarchive verifies no checksum of gzip.
///
/// Whatever the input, memory stays bounded: one call returns at most ``outputBytes``.
@safe final class GzipInflater {
    static let outputBytes = 256 << 10
    /// zlib's largest window, plus 16 for the gzip wrapper.
    private static let windowBits: Int32 = 15 + 16
    private static let firstMagicByte: UInt8 = 0x1f

    /// zlib keeps a pointer to the stream, so it must not move.
    private let stream: UnsafeMutablePointer<z_stream>
    private var input: ArraySlice<UInt8> = []
    private var isInMember = true
    private let source: ByteSource

    init(_ source: @escaping ByteSource) {
        self.source = source
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        // If this fails for lack of memory, so does every call of `inflate`.
        _ = unsafe inflateInit2_(stream, Self.windowBits, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
    }

    deinit {
        unsafe inflateEnd(stream)
        unsafe stream.deallocate()
    }

    /// The next decompressed bytes, or nil at the end.
    func next() throws -> [UInt8]? {
        while true {
            while input.isEmpty, let more = try source() { input = more[...] }
            if !isInMember {
                // Another member may follow a member. Anything else is padding and is ignored.
                guard input.first == Self.firstMagicByte else { return nil }
                unsafe inflateReset(stream)
            }
            guard !input.isEmpty else { throw Compression.truncated }
            let (output, status) = step()
            switch status {
            case Z_STREAM_END, Z_OK, Z_BUF_ERROR: isInMember = status != Z_STREAM_END
            case Z_DATA_ERROR: throw Compression.fault(unsafe stream.pointee.msg.map { unsafe String(cString: $0) })
            default: throw SwarmError(.resourceExhausted, "failed to decompress the archive: zlib error \(status)")
            }
            if !output.isEmpty { return output }
        }
    }

    private func step() -> (output: [UInt8], status: Int32) {
        let offered = input.prefix(Int(Int32.max))
        var status = Z_OK
        let output = unsafe [UInt8](unsafeUninitializedCapacity: Self.outputBytes) { target, count in
            unsafe offered.withUnsafeBufferPointer { source in
                unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
                unsafe stream.pointee.avail_in = UInt32(source.count)
                unsafe stream.pointee.next_out = target.baseAddress
                unsafe stream.pointee.avail_out = UInt32(Self.outputBytes)
                status = unsafe inflate(stream, Z_NO_FLUSH)
            }
            count = Self.outputBytes - Int(unsafe stream.pointee.avail_out)
        }
        input = input.dropFirst(offered.count - Int(unsafe stream.pointee.avail_in))
        return (output, status)
    }
}
