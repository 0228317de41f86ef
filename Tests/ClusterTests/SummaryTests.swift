import Foundation
import Testing

/// `Scripts/test.d` around the real runner, which runs the samples below.
@Suite struct SummaryTests {
    private func summary(of samples: String, flags: String = "", deadline: Int = 600) throws -> Scenario.Result {
        let tools = URL(filePath: #filePath).appending(path: "../../../Scripts/test.d").standardized.path
        return try ScenarioTests().run(
            """
            export TEST_RECORDS=$(mktemp) SWARM_TEST_SAMPLES=1 TEST_DEADLINE=\(deadline)
            trap 'rm "$TEST_RECORDS"' EXIT
            python3 -B '\(tools)/group.py' samples '\(CommandLine.arguments[0])' --testing-library swift-testing \
              --filter '^ClusterTests.(\(samples))Sample' 2>&1 | grep 'missed its deadline'
            echo "status ${PIPESTATUS[0]}"
            python3 -B '\(tools)/summary.py' \(flags)
            """, timeLimitSeconds: 600)
    }

    @Test func `a skip fails the summary with --no-skips`() throws {
        let result = try summary(of: "Skipping", flags: "--no-skips")
        #expect(result.output.hasPrefix("status 0\n") && result.output.contains("allows no skipped test"))
        #expect(!result.passed)
    }

    @Test func `a runner that exits early fails, and later suites still run and report`() throws {
        let result = try summary(of: "Exiting|Skipping")
        #expect(result.passed && result.output.hasPrefix("status 1\n"))
        #expect(result.output.contains("ended early): 1\n  ClusterTests.ExitingSample/exits()\n"))
        #expect(result.output.contains(" s  ClusterTests.SkippingSample/runs()\n"))
        #expect(result.output.contains("Skipped (needs a unicorn): 1\n  ClusterTests.SkippingSample/skips()\n"))
    }

    @Test func `a test that hangs is named and ended, and later suites still run`() throws {
        let result = try summary(of: "Hanging|Skipping", deadline: 15)
        let error = "error: ClusterTests.HangingSample/hangs() missed its deadline of 15 s\nstatus 1\n"
        #expect(result.output.hasPrefix(error))
        #expect(result.output.contains(" s  ClusterTests.SkippingSample/runs()\n"))
    }
}

private let isSampleRun = ProcessInfo.processInfo.environment["SWARM_TEST_SAMPLES"] != nil

@Suite(.enabled(if: isSampleRun, "SummaryTests runs it")) struct ExitingSample {
    @Test func exits() { _exit(0) }
}

@Suite(.enabled(if: isSampleRun, "SummaryTests runs it")) struct HangingSample {
    @Test func hangs() { while true { sleep(1) } }
}

@Suite(.enabled(if: isSampleRun, "SummaryTests runs it")) struct SkippingSample {
    @Test func runs() { #expect(isSampleRun) }
    @Test(.disabled("needs a unicorn")) func skips() { Issue.record("a disabled test ran") }
}
