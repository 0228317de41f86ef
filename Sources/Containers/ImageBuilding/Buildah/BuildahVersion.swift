import Glibc
import HostSystem
import SwarmCore

/// Refuses a buildah that is missing or too old. It asks the program again only when its file has changed.
actor BuildahVersion {
    /// Debian 12's.
    private static let oldest: [Int] = [1, 28]

    private var accepted: [Int] = []

    func check() async throws(SwarmError) {
        guard let path = Program.find("buildah"), let file = Posix.realPath(path).flatMap(Files.status) else {
            throw SwarmError(
                .unimplemented,
                "cannot build: buildah is not installed on this node. Run `apt-get install buildah` there")
        }
        let identity = [Int(file.st_dev), Int(file.st_ino), file.st_ctim.tv_sec, file.st_ctim.tv_nsec]
        guard identity != accepted else { return }
        let output: String
        do { output = try await Subprocess(arguments: [path, "--version"]).output(orFail: "it failed") } catch {
            throw SwarmError(.unavailable, "cannot build: cannot ask \(path) for its version", cause: "\(error)")
        }
        try Self.check(output, of: path)
        accepted = identity
    }

    /// Takes text such as `buildah version 1.28.2 (image-spec 1.1.0, runtime-spec 1.0.2)`.
    static func check(_ output: String, of path: String) throws(SwarmError) {
        let version = output.split(whereSeparator: \.isWhitespace).drop { $0 != "version" }.dropFirst().first
        let numbers = (version ?? "").split(separator: ".").compactMap { Int($0.prefix(while: \.isNumber)) }
        guard numbers.lexicographicallyPrecedes(oldest) else { return }
        throw SwarmError(
            .unimplemented,
            "cannot build: \(path) has version \(version?.prefix(40) ?? "unknown"), which is too old. "
                + "Install buildah \(oldest[0]).\(oldest[1]) or later on this node")
    }
}
