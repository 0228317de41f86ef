import CZlib
import LogDrivers

/// Compresses and decompresses whole buffers with the system's zlib.
enum Zlib {
    /// zlib's largest window. Adding 16 selects the gzip wrapper.
    private static let windowBits: Int32 = 15
    private static let streamBytes = Int32(unsafe MemoryLayout<z_stream>.size)

    /// Nil if zlib is out of memory.
    static func compress(_ input: [UInt8], _ settings: LogCompression) -> [UInt8]? {
        let bits = settings.wrapper == .gzip ? windowBits + 16 : windowBits
        return unsafe withStream { stream in
            guard
                unsafe deflateInit2_(stream, Int32(settings.level), Z_DEFLATED, bits, 8, 0, ZLIB_VERSION, streamBytes)
                    == Z_OK
            else { return nil }
            defer { unsafe deflateEnd(stream) }
            let capacity = Int(unsafe deflateBound(stream, UInt(input.count)))
            return unsafe run(stream, input: input, capacity: capacity) { unsafe deflate(stream, Z_FINISH) }
        }
    }

    /// Reads one gzip member or zlib stream. Nil if it is corrupt or holds more than `bytesMax` bytes.
    static func decompress(_ input: [UInt8], bytesMax: Int) -> [UInt8]? {
        unsafe withStream { stream in
            // Adding 32 detects the wrapper.
            guard unsafe inflateInit2_(stream, windowBits + 32, ZLIB_VERSION, streamBytes) == Z_OK else { return nil }
            defer { unsafe inflateEnd(stream) }
            return unsafe run(stream, input: input, capacity: bytesMax) { unsafe inflate(stream, Z_FINISH) }
        }
    }

    /// zlib keeps a pointer to the stream, so it must not move between calls.
    private static func withStream(_ body: (UnsafeMutablePointer<z_stream>) -> [UInt8]?) -> [UInt8]? {
        var stream = unsafe z_stream()
        return unsafe withUnsafeMutablePointer(to: &stream) { unsafe body($0) }
    }

    private static func run(
        _ stream: UnsafeMutablePointer<z_stream>, input: [UInt8], capacity: Int, step: () -> Int32
    ) -> [UInt8]? {
        var status = Z_OK
        let output = unsafe [UInt8](unsafeUninitializedCapacity: capacity) { target, count in
            unsafe input.withUnsafeBufferPointer { source in
                unsafe stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
                unsafe stream.pointee.avail_in = UInt32(source.count)
                unsafe stream.pointee.next_out = target.baseAddress
                unsafe stream.pointee.avail_out = UInt32(capacity)
                status = step()
            }
            count = Int(unsafe stream.pointee.total_out)
        }
        return status == Z_STREAM_END ? output : nil
    }
}
