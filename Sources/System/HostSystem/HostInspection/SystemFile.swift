import FoundationEssentials
import Glibc

/// Reads files under /proc and /sys. A file that cannot be read counts as empty.
package enum SystemFile {
    /// The content without a final newline.
    package static func text(_ path: String) -> String {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return "" }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        // These files report no size and return a page at a time, so only an empty read marks the end.
        while case let count = unsafe read(descriptor, &buffer, 1 << 16), count > 0 { bytes += buffer[..<count] }
        if bytes.last == UInt8(ascii: "\n") { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    package static func names(in directory: String) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    }
}
