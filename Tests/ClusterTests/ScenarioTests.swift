import Foundation
import Testing

/// The runner of the scenarios, on small scripts.
@Suite struct ScenarioTests {
    private func run(_ script: String, timeLimitSeconds: Int = 60) throws -> Scenario.Result {
        let path = NSTemporaryDirectory() + "swarm-script-\(UUID().uuidString).sh"
        try script.write(toFile: path, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        return Scenario(path: path, timeLimitSeconds: timeLimitSeconds).run()
    }

    @Test func `a failure is reported with its status and both outputs`() throws {
        let result = try run("echo one; echo two >&2; exit 3")
        #expect(!result.passed)
        #expect(result.summary.hasPrefix("failed with status 3 "))
        #expect(result.output == "one\ntwo\n")
    }

    @Test func `a failed check is shown although a long log follows it`() throws {
        let result = try run("echo 'FAILED: the check'; seq 100000; exit 1")
        #expect(result.excerpt.hasPrefix("FAILED: the check\n"))
        #expect(result.excerpt.hasSuffix("\n100000\n"))
        #expect(result.excerpt.count < 5000)
    }

    @Test func `a background job does not delay the result, and is killed`() throws {
        let result = try run("sleep 100000 & printf %s $!")
        #expect(result.passed)
        let pid = try #require(Int(result.output))
        // A process that has ended has no working directory, even before it is reaped.
        #expect(try run("while [ -e /proc/\(pid)/cwd ]; do sleep 0.05; done").passed)
    }

    @Test func `a script that hangs is stopped`() throws {
        let result = try run("sleep 100000", timeLimitSeconds: 1)
        #expect(!result.passed)
        #expect(result.summary.hasPrefix("timed out "))
    }
}
