import LogGathering
import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import DockerAPI

@Suite struct LogSelectionTests {
    private static func log(_ task: String, service: String, name: String, stack: String?) -> StoredLog {
        var log = StoredLog()
        (log.task, log.service, log.serviceName, log.stack) = (task, service, name, stack)
        return log
    }

    private static let logs = [
        log("pruned", service: "id-ours-service", name: "ours_service", stack: nil),
        log("earlier", service: "s1", name: "ours_service", stack: "ours"),
        log("foreign-namesake", service: "s2", name: "ours_service", stack: "theirs"),
        log("moved", service: "id-theirs-service", name: "theirs_service", stack: "ours"),
        log("stackless", service: "s3", name: "gone", stack: nil),
    ]

    private func selection(
        _ kind: LogSelection.Kind, _ name: String, removed: Bool = false, limit: [String]? = ["ours"]
    ) async throws -> LogSelection {
        var principal = Principal.daemon
        principal.stacks = limit.map { .init($0) }
        let store = await (TwoStacks.api(.admin).node as any ControlPlane).snapshot()
        return try LogSelection(kind, name, includesRemoved: removed, Visibility(principal, store))
    }

    private func tasks(_ selection: LogSelection) -> [String] { Self.logs.filter(selection.includes).map(\.task) }

    @Test(arguments: [(LogSelection.Kind.service, "ours_service"), (.stack, "ours")])
    func `an earlier service is read on request, and only within the caller's stacks`(
        kind: LogSelection.Kind, name: String
    ) async throws {
        #expect(tasks(try await selection(kind, name)) == ["pruned"])
        #expect(tasks(try await selection(kind, name, removed: true)) == ["pruned", "earlier"])
    }

    @Test(arguments: [
        (LogSelection.Kind.service, "theirs_service"), (.service, "gone"), (.service, "s2"), (.stack, "theirs"),
        (.task, "foreign-name"),
    ])
    func `logs outside the caller's stacks are absent`(kind: LogSelection.Kind, name: String) async throws {
        let limited = try await selection(kind, name)
        #expect(limited.scope == nil && tasks(limited).isEmpty)
        #expect(tasks(try await selection(kind, name, limit: nil)).count == 1)
    }

    @Test func `a tail reads few removed tasks, and a search all`() async throws {
        let logs = (["id-ours-task"] + (0..<9).map(String.init)).map {
            Self.log($0, service: "id-ours-service", name: "ours_service", stack: "ours")
        }
        let selection = try await selection(.service, "ours_service")
        var options = LogOptions()
        options.tail = 1
        #expect(selection.removed(among: logs, options).count == 5)
        options.search = try LogSearch("x")
        #expect(selection.removed(among: logs, options).count == 9)
    }
}
