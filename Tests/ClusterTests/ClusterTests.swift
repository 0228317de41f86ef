import Foundation
import Glibc
import Testing

/// Whole clusters made by `Scripts/cluster`, driven from outside by `docker` and `swarmctl`.
///
/// Each file of `Scenarios` is a bash script that starts a cluster of its own, and ends with status 0 or says what was
/// wrong. One runs for each core. More would stretch them all, and their daemons and polls cost CPU time meanwhile.
@Suite(.enabled(if: getuid() == 0, "needs root")) struct ClusterTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().path + "/Scenarios"

    /// These start first, so that none of them runs alone at the end.
    private static let longest = [
        "manual.sh", "tutorial.sh", "fleet.sh", "delivery.sh", "observe.sh", "database.sh", "stacks.sh", "scheduler.sh",
        "faults.sh", "dockerfiles.sh", "containers.sh", "released-state.sh", "mesh.sh", "rotation.sh", "small.sh",
    ]

    /// The scripts for the rows of `Tests/tiers.txt` that `Scripts/test` has selected, or else all of them.
    static let scenarios: [String] = {
        let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).filter { $0.hasSuffix(".sh") }
        let selected = ProcessInfo.processInfo.environment["TEST_SCENARIOS"]?.split(separator: " ").map(String.init)
        let names = Set((selected ?? all).map(script)).subtracting(["common.sh"])
        return longest.filter(names.contains) + names.subtracting(longest).sorted()
    }()

    /// The script that starts the row's cluster.
    private static func script(for row: String) -> String {
        let name = String(row.prefix { $0 != "." }) + ".sh"
        let text = try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
        return text?.contains("\nshare_one_node\n") == true ? "one-node.sh" : name
    }

    /// All scenarios are queued in order on first use. Each is reported as it ends, in case the run is cut off.
    private static let results: [String: AsyncStream<Scenario.Result>] = {
        let queue = OperationQueue()
        queue.maxConcurrentOperationCount = max(ProcessInfo.processInfo.activeProcessorCount, 2)
        var results: [String: AsyncStream<Scenario.Result>] = [:]
        for name in scenarios {
            results[name] = AsyncStream { continuation in
                queue.addOperation {
                    let result = Scenario(path: "\(folder)/\(name)").run()
                    FileHandle.standardError.write(Data("\(name) \(result.summary)\n".utf8))
                    record(result, of: name)
                    continuation.yield(result)
                    continuation.finish()
                }
            }
        }
        return results
    }()

    /// Adds to the summary of `Scripts/test`, in the format of `Scripts/test.d/records.py`.
    private static func record(_ result: Scenario.Result, of name: String) {
        guard let path = ProcessInfo.processInfo.environment["TEST_RECORDS"] else { return }
        var lines = "test\t\(name)\t\(result.cpuSeconds)\nscenario\t\(name)\t\(result.elapsedSeconds)\n"
        for part in result.parts { lines += "part\t\(name) \(part.name)\t\(part.seconds)\n" }
        for skip in result.skips { lines += "skipped\t\(name): \(skip)\n" }
        guard let file = fopen(path, "ae"), fputs(lines, file) >= 0, fclose(file) == 0 else {
            // No test owns this thread, so nothing else could fail the run.
            fatalError("cannot write \(path), so skips would go unreported")
        }
    }

    @Test(arguments: scenarios) func `scenario`(name: String) async throws {
        let result = try #require(await Self.results[name]?.first { _ in true })
        if !result.passed { Issue.record("\(name) \(result.summary). It printed:\n\(result.excerpt)") }
        if result.passed, !result.skips.isEmpty { try Test.cancel("\(name) skipped \(result.skips)") }
    }

    @Test func `there are scenarios`() { #expect(!Self.scenarios.isEmpty) }
}
