import Foundation
import Glibc
import Testing

/// Whole clusters made by `Scripts/cluster`, driven from outside by `docker` and `swarmctl`.
///
/// Each file of `Scenarios` is a bash script that starts a cluster of its own, and ends with status 0 or says what was
/// wrong. They often wait, so one more runs than there are cores.
@Suite(.enabled(if: getuid() == 0)) struct ClusterTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().path + "/Scenarios"

    /// These start first, so that none of them runs alone at the end.
    private static let longest = [
        "fleet.sh", "delivery.sh", "observe.sh", "database.sh", "stacks.sh", "scheduler.sh", "faults.sh",
        "containers.sh",
    ]

    static let scenarios: [String] = {
        // one-node.sh runs the scenarios that share its cluster.
        let names = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).filter { name in
            (try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8))?.contains("\nshare_one_node\n") != true
        }
        return longest + names.filter { $0.hasSuffix(".sh") && $0 != "common.sh" && !longest.contains($0) }.sorted()
    }()

    /// All scenarios are queued in order on first use. Each is reported as it ends, in case the run is cut off.
    private static let results: [String: AsyncStream<Scenario.Result>] = {
        let queue = OperationQueue()
        queue.maxConcurrentOperationCount = ProcessInfo.processInfo.activeProcessorCount + 1
        var results: [String: AsyncStream<Scenario.Result>] = [:]
        for name in scenarios {
            results[name] = AsyncStream { continuation in
                queue.addOperation {
                    let result = Scenario(path: "\(folder)/\(name)").run()
                    FileHandle.standardError.write(Data("\(name) \(result.summary)\n".utf8))
                    continuation.yield(result)
                    continuation.finish()
                }
            }
        }
        return results
    }()

    @Test(arguments: scenarios) func `scenario`(name: String) async throws {
        let result = try #require(await Self.results[name]?.first { _ in true })
        if !result.passed { Issue.record("\(name) \(result.summary). It printed:\n\(result.excerpt)") }
    }

    @Test func `there are scenarios`() { #expect(Self.scenarios.count > Self.longest.count) }
}
