import Glibc

/// Calls of the C library that need a loop or a buffer. After a failure, `errno` has the reason.
package enum Posix {
    /// Reads to the end, or until it has more than `limit` bytes.
    package static func readAll(_ descriptor: Int32, limit: Int = .max) -> [UInt8]? {
        var bytes: [UInt8] = []
        // In a debug build, filling an array takes longer than the reading.
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 16, alignment: 1)
        defer { unsafe buffer.deallocate() }
        // Files under /proc report no size and return a page at a time, so only an empty read marks the end.
        while bytes.count <= limit, case let count = unsafe read(descriptor, buffer.baseAddress, 1 << 16), count != 0 {
            guard count > 0 || errno == EINTR else { return nil }
            unsafe bytes.append(contentsOf: UnsafeRawBufferPointer(rebasing: buffer[..<max(count, 0)]))
        }
        return bytes
    }

    /// Without an offset it writes at the current position.
    package static func writeAll(_ bytes: [UInt8], to descriptor: Int32, at offset: Int? = nil) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { part in
                guard let offset else { return unsafe write(descriptor, part.baseAddress, part.count) }
                return unsafe pwrite(descriptor, part.baseAddress, part.count, offset + rest.startIndex)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    /// The path with all links resolved, or nil if nothing is there.
    package static func realPath(_ path: String) -> String? {
        guard let found = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(found) }
        return unsafe String(cString: found)
    }

    package static func nanoseconds(on clock: Int32) -> Int64 {
        var time = timespec()
        unsafe clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    /// `format` is that of strftime(3). Names are English, because no program of ours sets a locale.
    package static func formatTime(_ seconds: Int, as format: String, isLocal: Bool) -> String {
        var seconds = seconds
        var parts = unsafe tm()
        _ = unsafe isLocal ? localtime_r(&seconds, &parts) : gmtime_r(&seconds, &parts)
        return unsafe String(unsafeUninitializedCapacity: 64) { text in
            unsafe text.withMemoryRebound(to: CChar.self) { unsafe strftime($0.baseAddress, 64, format, &parts) }
        }
    }

    /// Raises the soft limit on open files to the hard limit.
    package static func raiseDescriptorLimit() {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard unsafe getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        _ = unsafe setrlimit(resource, &limit)
    }
}
