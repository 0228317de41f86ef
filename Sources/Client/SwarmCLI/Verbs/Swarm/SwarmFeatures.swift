import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl swarm features`.
enum SwarmFeatures {
    private static let confirmFlag: Flag = Flag("confirm", .bool, "Make the pending changes, and raise the level")

    static let command = Command(
        "features", "Show the feature level of the swarm and of each node, and what the next level changes",
        flags: [confirmFlag, Inspection.formatFlag]
    ) { invocation in
        var report = try await invocation.client.json("/swarmd/features")
        if invocation.isOn(confirmFlag.name) {
            guard let changes = report["PendingChanges"]?.elements else {
                throw CommandFailure("the daemon at \(invocation.client.host) has nothing to confirm: upgrade it first")
            }
            report = try JSONValue(
                parsing: try await invocation.client.post("/swarmd/features/confirm", body: [String: String]()))
            for change in changes { invocation.console.complain("Confirmed: \(change["Text"]?.text ?? "")") }
        }
        switch invocation.flag("format")?.trimmed ?? "" {
        case "": invocation.console.write(text(of: report) + pendingText(of: report))
        case "json": invocation.console.print(report.compact)
        case let format: invocation.console.print(try OutputTemplate(format).render(report))
        }
    }

    private static func pendingText(of report: JSONValue) -> String {
        let lines: [String] = (report["PendingChanges"]?.elements ?? []).map {
            "- \($0["Text"]?.text?.printable ?? "")\n  Before that, \($0["Remedy"]?.text?.printable ?? "").\n"
        }
        guard !lines.isEmpty else { return "" }
        return "\nAt feature level \(FeatureLevel.newest):\n" + lines.joined()
            + "Once all nodes are upgraded, an admin makes these changes with `\(PendingChange.confirmCommand)`.\n"
    }

    private static func text(of report: JSONValue) -> String {
        func cell(_ value: JSONValue?) -> String { value?.text ?? value?.compact ?? "" }
        let rows = (report["Nodes"]?.elements ?? [])
            .map { node in ["ID", "Hostname", "State", "Level"].map { cell(node[$0]) } }
            .sorted { NaturalOrder.precedes($0[1], $1[1]) }
        return "Feature level: \(cell(report["Level"]))\nLevel in use:  \(cell(report["LevelInUse"]))\n\n"
            + Table([["ID", "HOSTNAME", "STATE", "LEVEL"]] + rows).text
    }
}
