import FoundationEssentials
import Glibc

/// Reads and writes files under /proc and /sys. A file that cannot be read counts as empty.
package enum SystemFile {
    /// The content without a final newline.
    package static func text(_ path: String) -> String {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return "" }
        defer { close(descriptor) }
        var bytes = Posix.readAll(descriptor) ?? []
        if bytes.last == UInt8(ascii: "\n") { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The number after the first `key` in the text, or at its start. Nil for `max`.
    package static func number(after key: String = "", in text: String) -> Int64? {
        unsafe text.withCString { start in
            guard let found = unsafe strstr(start, key) else { return nil }
            var end: UnsafeMutablePointer<CChar>?
            let value = unsafe strtoll(found + key.utf8.count, &end, 10)
            return unsafe end == found + key.utf8.count ? nil : Int64(value)
        }
    }

    /// Returns false if the file is missing, or the kernel refuses the value.
    @discardableResult package static func write(_ value: String, to path: String) -> Bool {
        let descriptor: Int32 = unsafe open(path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return unsafe Glibc.write(descriptor, value, value.utf8.count) > 0
    }

    static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    package static func names(in directory: String) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    }
}
