import Foundation
import Testing

/// The runner of the scenarios, on small scripts.
@Suite struct ScenarioTests {
    private let root = URL(filePath: #filePath).appending(path: "../../..").standardized.path

    func run(_ script: String, timeLimitSeconds: Int = 60) throws -> Scenario.Result {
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

    @Test(arguments: [
        ("Membership", "Events", "Cluster/Membership must not import Server/Events, whose area is not below"),
        ("LoadBalancer", "LibCrypto", "Network/LoadBalancer must not import System/LibCrypto: a pure module"),
    ])
    func `the manifest rejects an import in the wrong direction`(module: String, other: String, error: String) throws {
        let result = try run(
            """
            cd "$(mktemp -d)" && trap 'rm -rf "$PWD"' EXIT
            sed '/Module("\(module)"/s/"SwarmCore"/"\(other)"/' '\(root)/Package.swift' >Package.swift
            swift package --manifest-cache none dump-package
            """, timeLimitSeconds: 300)
        #expect(!result.passed)
        #expect(result.output.contains(error))
    }

    @Test func `a failed check is shown although a long log follows it`() throws {
        let result = try run("echo 'FAILED: the check'; seq 100000; exit 1")
        #expect(result.excerpt.hasPrefix("FAILED: the check\n"))
        #expect(result.excerpt.hasSuffix("\n100000\n"))
        #expect(result.excerpt.count < 5000)
    }

    @Test(.enabled(if: getuid() == 0, "needs root")) func `a command that fails outside a check is named`() throws {
        let result = try run(
            """
            source '\(root)/Tests/ClusterTests/Scenarios/common.sh'
            harmless=$(false; true)
            ctl node ls >/dev/null
            """)
        let lines = result.excerpt.split(separator: "\n")
        #expect(lines[0].hasPrefix("FAILED: status 1 at ") && lines[0].hasSuffix(".sh:3: ctl node ls >/dev/null"))
        #expect(lines[1].hasPrefix("cluster: "))
    }

    @Test(.enabled(if: getuid() == 0, "needs root"))
    func `a wait that ends without success shows what it found`() throws {
        let result = try run(
            """
            source '\(root)/Tests/ClusterTests/Scenarios/common.sh'
            has_three() { SECONDS=$((SECONDS + 100)); [ "$(echo 2)" = 3 ]; }
            eventually 1 "three tasks" has_three
            """)
        let line = result.excerpt.prefix { $0 != "\n" }
        #expect(line.hasPrefix("FAILED: three tasks: not within 30 s") && line.contains("2 = 3"))
    }

    @Test func `the summary of a run has room for a crash beside many long failures`() throws {
        let result = try run(
            """
            cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT || exit
            for i in $(seq 50); do echo "✘ Test t$i recorded an issue"; echo "FAILED: check $i"; seq 99; done >many
            echo '✘ Test run with 50 tests failed' >>many
            printf '%s\\n' '◇ Test a started.' '✔ Test a passed after 1' '◇ Test b started.' 'Fatal error: range' >crash
            seq 99 >>crash
            python3 '\(root)/Scripts/test.d/failures.py' many crash
            """)
        #expect(result.output.split(separator: "\n").count <= 32)
        #expect(result.output.hasPrefix("✘ Test t1 recorded an issue\nFAILED: check 1\n"))
        #expect(result.output.hasSuffix("early:\nFatal error: range\nunfinished: b\n47 more failures are above.\n"))
    }

    @Test(.enabled(if: getuid() == 0, "needs root")) func `a scenario that skips is not reported as passed`() throws {
        let result = try run(
            """
            source '\(root)/Tests/ClusterTests/Scenarios/common.sh'
            has_program bash "the shell"
            (has_program no-such-program "the edge" || exit 0; fail "it went on") &>/dev/null
            """)
        #expect(result.summary.hasPrefix("skipped checks"))
        #expect(result.skips == ["the edge\tno-such-program is missing"])
    }

    @Test(.enabled(if: getuid() == 0, "needs root"))
    func `a part stops at its error, and the later ones run on a new cluster`() throws {
        let result = try run(
            """
            source '\(root)/Tests/ClusterTests/Scenarios/common.sh'
            source "$root/Tests/ClusterTests/Scenarios/lib/sequence.sh"
            cd "$scenario_dir"
            echo 'false; echo +unreachable' >a; echo 'echo +b' >b; echo 'touch leftover' >c; echo 'echo +d' >d
            start() { echo +start; rm -f leftover; }
            check() { test ! -e leftover; true; }
            run_in_sequence start check ./a ./b ./c ./d
            """)
        let steps = result.output.split(separator: "\n").filter { $0.hasPrefix("+") }
        #expect(steps == ["+start", "+start", "+b", "+start", "+d"])
        #expect(result.parts.map(\.name) == ["a", "b", "c", "d"])
        #expect(!result.passed && result.excerpt.contains("FAILED: the parts a c\n"))
    }

    @Test(.enabled(if: getuid() == 0, "needs root")) func `a part that hangs is named, and the next one runs`() throws {
        let result = try run(
            """
            source '\(root)/Tests/ClusterTests/Scenarios/common.sh'
            source "$root/Tests/ClusterTests/Scenarios/lib/sequence.sh"
            cd "$scenario_dir"
            echo 'trap "echo +tidied" EXIT; sleep 100000; echo +unreachable' >a
            echo 'true & wait; echo +b' >b
            PART_DEADLINE=3 run_in_sequence true true ./a ./b
            """)
        #expect(result.excerpt.hasPrefix("FAILED: the part a missed its deadline of 3 s, in: sleep 100000\n"))
        #expect(result.output.split(separator: "\n").filter { $0.hasPrefix("+") } == ["+tidied", "+b"])
    }

    @Test func `the CPU time includes a process that has detached`() throws {
        let result = try run(
            """
            pid=$(setsid --fork perl -e 'print $$; 1 while (times)[0] + (times)[1] < 0.5')
            while [ -e /proc/$pid ]; do sleep 0.05; done
            """)
        #expect(result.cpuSeconds >= 0.5)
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
