import Glibc
import HostSystem
import SwarmCore

/// Kernel settings of the calling thread's network namespace, by dotted name.
enum Sysctl {
    /// Writes one setting; a setting that this kernel does not have is an error only when `isRequired`.
    static func write(_ name: String, _ value: String, isRequired: Bool = true) throws(SwarmError) {
        try writePath(name.split(separator: ".").joined(separator: "/"), value, isRequired: isRequired)
    }

    /// As `write`, for names that hold an interface, whose own dots are not separators.
    static func writePath(
        _ name: String, _ value: String, isRequired: Bool = true, below directory: Int32? = nil
    ) throws(SwarmError) {
        guard !name.split(separator: "/").contains("..") else {
            throw SwarmError(.invalidArgument, "sysctl \(name) is not a kernel setting")
        }
        let path = directory == nil ? "/proc/sys/" + name : name
        let descriptor = unsafe openat(directory ?? AT_FDCWD, path, O_WRONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if !isRequired && errno == ENOENT { return }
            throw systemError("set sysctl \(name)")
        }
        defer { close(descriptor) }
        let bytes = Array(value.utf8)
        let count = unsafe bytes.withUnsafeBytes { unsafe Glibc.write(descriptor, $0.baseAddress, $0.count) }
        guard count == bytes.count else { throw systemError("set sysctl \(name) to \(value)") }
    }

    /// Writes those settings of one directory, such as `net/ipv4`, that this kernel has.
    ///
    /// The directory is looked up once. That takes longer with every network namespace, because all of them have a
    /// directory of this name in the same hash chain.
    static func write(_ settings: KeyValuePairs<String, String>, in directory: String) throws(SwarmError) {
        let descriptor = unsafe open("/proc/sys/" + directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return }
            throw systemError("open /proc/sys/\(directory)")
        }
        defer { close(descriptor) }
        for (name, value) in settings { try writePath(name, value, isRequired: false, below: descriptor) }
    }

    /// Makes a limit at least `value`; one that cannot be read or written stays as it is.
    static func raise(_ name: String, to value: Int) {
        guard let current = read(name), current < value else { return }
        // A container without the right to: the administrator's limit holds.
        try? writePath(name, String(value))
    }

    /// A numeric setting, by its path under /proc/sys; nil if there is none.
    static func read(_ name: String) -> Int? {
        readFile("/proc/sys/" + name).flatMap { Int($0.prefix(while: \.isNumber)) }
    }

    /// The text of a file under /proc, up to 64 MiB.
    static func readFile(_ path: String) -> String? {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        return String(decoding: Posix.readAll(descriptor, limit: 64 << 20) ?? [], as: UTF8.self)
    }

    static func exists(_ name: String) -> Bool { unsafe access("/proc/sys/" + name, F_OK) == 0 }
}
