import HostSystem
import Testing

@testable import SwarmDaemon

@Suite struct ShellCommandTests {
    /// Returns the output, or nil if the command has failed.
    private func run(_ command: ShellCommand) throws -> String? {
        let script = #""$@" 2>/dev/null; printf "/%s" $?"#
        let program = Program("/bin/sh", ["-c", script, "sh"] + command.arguments, environment: ["PATH=/usr/bin:/bin"])
        let parts = try program.start().wait(timeout: .seconds(10), output: .keepFirst(1024)).text
            .split(separator: "/", omittingEmptySubsequences: false)
        let status = try #require(Int(parts[1]))
        if let plain = command.repetition(after: status) { return try run(plain) }
        return command.succeeded(status: status) ? String(parts[0]) : nil
    }

    @Test(
        arguments: [
            ("(echo part; exit 3) | cat", nil), ("echo rows | cat", "rows\n"), ("false | cat || echo other", "other\n"),
            ("yes | head -n 1", "y\n"), ("yes | head -n 1 && echo rest", "y\nrest\n"),
            ("yes | head -n 1 && false", nil), ("exit 141", nil), ("echo -n {a,b} c | cat", "{a,b} c"),
        ] as [(String, String?)])
    func `a pipeline fails with any of its programs, unless SIGPIPE ends it`(text: String, output: String?) throws {
        #expect(try run(ShellCommand(text)) == output)
    }
}
