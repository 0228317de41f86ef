import Reports
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl service rebalance` and `reassign`.
enum PlacementVerbs {
    static let rebalance = Command(
        "rebalance", "Move a service's tasks until they are spread evenly", usage: "[OPTIONS] SERVICE",
        arguments: .exactly(1),
        flags: [
            Flag("detach", short: "d", .bool, "Exit immediately instead of waiting for the moves"),
            Flag("dry-run", .bool, "List the moves without making them"),
        ]
    ) { invocation in
        let (client, console) = (invocation.client, invocation.console)
        let service = try await client.service(invocation.arguments[0])
        let (name, path) = (service.spec.name, "/swarmd/services/\(service.id)/rebalance")
        let report = try await client.get(path, as: RebalanceReport.self)
        for warning in report.warnings { console.complain("WARNING: \(warning)") }
        if invocation.isOn("dry-run"), let obstacle = report.obstacle {
            return console.print("\(name): nothing to move: \(obstacle)")
        }
        if report.obstacle == nil, report.planned.isEmpty, !report.moves.contains(where: { $0.state == "started" }) {
            return console.print("\(name): nothing to move")
        }
        guard !invocation.isOn("dry-run") else {
            for move in report.moves where move.state == "started" { console.print("\(move.text) (under way)") }
            for move in report.planned { console.print(move.text) }
            return
        }
        _ = try await client.bytes(.post, path, [:])
        guard !invocation.isOn("detach") else { return console.print(name) }
        try await follow(path, of: name, after: report, invocation)
    }

    static let reassign = Command(
        "reassign", "Let a bound or sticky slot start on another node, without the data of its old one",
        usage: "[OPTIONS] SERVICE [SLOT]", arguments: .between(1...2),
        flags: [Flag("node", .string, "Node for the slot (default: the scheduler chooses)")]
    ) { invocation in
        let client = invocation.client
        guard let slot = invocation.arguments.count == 1 ? 1 : UInt32(invocation.arguments[1]) else {
            throw CommandFailure("invalid slot \(invocation.arguments[1].debugDescription): for task db.1, use db 1")
        }
        let service = try await client.service(invocation.arguments[0])
        var node = ""
        if let name = invocation.flag("node") { node = try await client.node(name).id }
        let query: Query = ["slot": String(slot), "node": node]
        _ = try await client.bytes(.post, "/swarmd/services/\(service.id)/reassign", query)
        invocation.console.print("\(service.spec.name).\(slot)")
    }

    /// Prints each move as it starts and ends, until the leader has finished the request.
    private static func follow(_ path: String, of name: String, after first: RebalanceReport, _ invocation: Invocation)
        async throws
    {
        var states = Dictionary(first.moves.map { ($0.id, $0.state) }) { old, _ in old }
        var failed: [WaitSubject] = []
        let wait = Wait(invocation)
        try await wait.until {
            let report = try await invocation.client.get(path, ["plan": "false"], as: RebalanceReport.self)
            for move in report.moves where states.updateValue(move.state, forKey: move.id) != move.state {
                invocation.console.print("\(move.text) \(move.state)")
                if move.state == "failed", let id = move.id { failed.append(.task(id: id)) }
            }
            let open: [WaitSubject] = report.moves.filter { $0.state == "started" }.compactMap(\.id).map {
                WaitSubject(kind: .task, reference: $0, key: $0, service: name)
            }
            let ending: String? =
                report.obstacle ?? (report.failures.isEmpty ? nil : report.failures.joined(separator: "; "))
            let pending = Wait.Pending(subjects: report.isRequested ? open : open + failed) {
                "rebalancing of service \(name) is incomplete: \($0.printable)"
            }
            guard !report.isRequested else { return pending }
            if let ending { throw try await wait.failure(ending, pending) }
            return nil
        }
        invocation.console.print("\(name): rebalanced")
    }
}

extension RebalanceReport.Move {
    fileprivate var text: String { "\(task): \(from) -> \(to)" }
}
