import HostSystem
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
        guard let path = Program.find("ps", in: ["/usr/bin", "/bin"]) else {
            throw SwarmError(.unavailable, "ps is not installed on this node: apt-get install procps")
        }
        var program = Program(path, arguments, environment: ["PATH=/usr/bin:/bin"])
        // ps selects processes by its own terminal, if it has one.
        program.hasOwnSession = true
        let child: ChildProcess
        do { child = try program.start() } catch {
            throw SwarmError(.unavailable, "cannot start \(path): \(SystemError(error.code))")
        }
        let outcome = await withTaskCancellationHandler {
            try? await BlockingWork.run { child.wait(timeout: Self.listingPatience, output: .keepFirst(.max)) }
        } onCancel: {
            child.kill()
        }
        let (status, text) = (outcome?.status ?? 0, outcome?.text ?? "")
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
