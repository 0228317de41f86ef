/// The output of health checks and readiness commands that tasks' errors and updates' messages quote.
package enum ProbeOutput {
    /// An unhealthy task's error has the check's output between the exit code and ``unhealthySuffix``.
    package static let exitPrefix = "task: non-zero exit ("
    package static let unhealthySuffix = "dockerexec: unhealthy container"
    private static let commandPrefixes = ["cmd: exit code ", "not ready: exit code "]

    /// Cuts the text where it begins to quote such output.
    ///
    /// It compares bytes, because a combining mark in the output would join the character before it.
    package static func removed(from text: String) -> String {
        // Most texts are a word or two, and lists have thousands.
        guard text.utf8.count > commandPrefixes[0].utf8.count else { return text }
        var bytes = Array(text.utf8)
        if bytes.contains(unhealthySuffix.utf8), let start = bytes.firstRange(of: exitPrefix.utf8) {
            bytes = bytes[..<endOfNumber(in: bytes, from: start.upperBound)] + Array("): \(unhealthySuffix)".utf8)
        }
        for prefix in commandPrefixes {
            guard let start = bytes.firstRange(of: prefix.utf8) else { continue }
            bytes = Array(bytes[..<endOfNumber(in: bytes, from: start.upperBound)])
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The start of the health check's output, as the error of a task that has failed it quotes it.
    package static func quoted(in error: String) -> String? {
        let output: Substring = error.drop { $0 != ")" }.dropFirst(3).dropLast(unhealthySuffix.count + 2)
        return output.isEmpty ? nil : String(output)
    }

    private static func endOfNumber(in bytes: [UInt8], from start: Int) -> Int {
        bytes[start...].firstIndex { !"-0123456789".utf8.contains($0) } ?? bytes.count
    }
}
