import Glibc
import HostSystem
import SwarmCore

/// A program on the disk. Two are equal if they are the same, unchanged file, whatever their paths.
struct ProgramFile: Sendable, Equatable {
    private static let versionTimeout: Duration = .seconds(20)

    let path: String
    /// Leaves out the change time, which dpkg's backup link alters.
    private let identity: [Int]

    init?(_ path: String) {
        var status: stat = stat()
        guard unsafe access(path, X_OK) == 0, unsafe stat(path, &status) == 0 else { return nil }
        self.path = path
        identity = [
            Int(truncatingIfNeeded: status.st_dev), Int(truncatingIfNeeded: status.st_ino), status.st_size,
            status.st_mtim.tv_sec, status.st_mtim.tv_nsec,
        ]
    }

    /// `name` is a path, or is looked up in the system's directories.
    init?(finding name: String) {
        guard let path = name.hasPrefix("/") ? name : Program.find(name) else { return nil }
        self.init(path)
    }

    static func == (left: ProgramFile, right: ProgramFile) -> Bool { left.identity == right.identity }

    /// Runs `--version`, and throws if the program does not work. The result is nil if it names no version.
    func version() async throws(SwarmError) -> ProgramVersion? {
        try await BlockingWork.run { [path] () throws(SwarmError) -> ProgramVersion? in
            let program: Program = Program(path, ["--version"], environment: ["PATH=" + Program.systemPath])
            let outcome = try? program.start().wait(timeout: Self.versionTimeout, output: .keepFirst(1024))
            guard let outcome, outcome.succeeded else {
                let said: String? = outcome?.text.split(separator: "\n").first.map { ": \($0)" }
                throw SwarmError(.unavailable, "`\(path) --version` fails\(said ?? "")")
            }
            return ProgramVersion(output: outcome.text)
        }
    }
}

/// The numbers in text such as `containerd github.com/containerd/containerd/v2 v2.1.9 5f3c`.
struct ProgramVersion: Sendable, Comparable, CustomStringConvertible {
    private let numbers: [Int]

    init?(output: String) {
        let candidates: [[Int]] = output.split(whereSeparator: \.isWhitespace).map { word in
            word.drop { $0 == "v" }.prefix { $0.isNumber || $0 == "." }.split(separator: ".").compactMap { Int($0) }
        }
        guard let numbers = candidates.first(where: { $0.count >= 2 }) else { return nil }
        self.numbers = numbers
    }

    var description: String { numbers.map(String.init).joined(separator: ".") }

    /// Whether its major or minor number is lower.
    func isOfEarlierSeries(than other: ProgramVersion) -> Bool {
        numbers.prefix(2).lexicographicallyPrecedes(other.numbers.prefix(2))
    }

    static func < (left: ProgramVersion, right: ProgramVersion) -> Bool {
        left.numbers.lexicographicallyPrecedes(right.numbers)
    }
}
