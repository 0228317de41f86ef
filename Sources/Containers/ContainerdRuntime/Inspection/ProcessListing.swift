import FoundationEssentials
import Glibc
package import Ports
package import SwarmCore

/// A container's processes as this machine's `ps` shows them, for who wants other columns than `ps -ef` has.
extension ContainerdRuntimeService {
    private static let listingPatience = Duration.seconds(10)

    package func processes(
        _ containerID: String, listedWith arguments: [String]
    ) async throws(SwarmError) -> ProcessRows {
        try ProcessListing.check(arguments)
        // Refuses a container that does not run.
        let own = try await processes(containerID).map(\.pid)
        let chosen = "-q" + own.map { String($0) }.joined(separator: ",")
        let text: String
        do {
            // Without it, ps leaves out the processes of other users and terminals.
            text = try await list(arguments + [chosen])
        } catch {
            // Some options, such as f, do not go with it.
            text = try await list(arguments)
        }
        return try ProcessListing.rows(text, of: Set(own))
    }

    private func list(_ arguments: [String]) async throws(SwarmError) -> String {
        let places = ["/usr/bin/ps", "/bin/ps"]
        guard let program = places.first(where: { FileManager.default.isExecutableFile(atPath: $0) }) else {
            throw SwarmError(.unavailable, "ps is not installed on this node: apt-get install procps")
        }
        var generator = SystemRandomNumberGenerator()
        let file = "\(configuration.runDirectory)/ps-\(Identifier.randomHex(using: &generator).prefix(16))"
        defer { unsafe unlink(file) }
        let process = try ChildProcess.spawnDetached(
            program, arguments, environment: ["PATH=/usr/bin:/bin"], logFile: file)
        let deadline = ContinuousClock.now + Self.listingPatience
        var status: Int32 = 0
        while unsafe waitpid(process, &status, WNOHANG) == 0 {
            if ContinuousClock.now > deadline || Task.isCancelled { Glibc.kill(process, SIGKILL) }
            try? await Task.sleep(for: .milliseconds(5))
        }
        let text = TextFile.read(file) ?? ""
        guard status == 0 else {
            let reason = text.split(separator: "\n").first.map(String.init)
            throw SwarmError(.unknown, reason ?? "ps ended with status \(status)")
        }
        return text
    }
}

/// What `ps` takes and prints, as Docker reads it.
enum ProcessListing {
    /// The column that tells whose a process is may be no other one in disguise.
    static func check(_ arguments: [String]) throws(SwarmError) {
        for argument in arguments {
            guard let sign = argument.lastIndex(of: "=") else { continue }
            let title = argument[argument.index(after: sign)...]
            guard title.hasPrefix("PID"), argument[..<sign] != "pid" else { continue }
            throw SwarmError(.invalidArgument, "specifying \"\(argument)\" is not allowed")
        }
    }

    /// - Parameter own: the processes that are shown; the others are not the client's to see.
    static func rows(_ text: String, of own: Set<Int>) throws(SwarmError) -> ProcessRows {
        let lines = text.split(separator: "\n").map { line in
            line.split(whereSeparator: { $0 == " " || $0 == "\t" }).map(String.init)
        }
        guard let titles = lines.first, let column = titles.firstIndex(of: "PID") else {
            throw SwarmError(.unknown, "Couldn't find PID field in ps output")
        }
        var result = ProcessRows(titles: titles, rows: [])
        var isOwn = false
        for fields in lines.dropFirst() where fields.count > column {
            // Threads have a dash there, below their process.
            if fields[column] != "-" {
                guard let pid = Int(fields[column]) else {
                    throw SwarmError(.unknown, "Unexpected pid '\(fields[column])'")
                }
                isOwn = own.contains(pid)
            }
            guard isOwn else { continue }
            // Only the last column may have spaces in it.
            let last = fields.dropFirst(titles.count - 1).joined(separator: " ")
            result.rows.append(Array(fields.prefix(titles.count - 1)) + [last])
        }
        return result
    }
}
