import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl swarm features`.
enum SwarmFeatures {
    static let command = Command(
        "features", "Show the feature level of the swarm and of each node", flags: [Inspection.formatFlag]
    ) { invocation in
        let report: JSONValue
        do {
            report = try await invocation.client.json("/swarmd/features")
        } catch let error as SwarmError where error.code == .notFound {
            throw CommandFailure(
                "the daemon at \(invocation.client.host) does not report feature levels: upgrade it, or ask a manager "
                    + "that is upgraded")
        }
        switch invocation.flag("format")?.trimmed ?? "" {
        case "": invocation.console.write(text(of: report))
        case "json": invocation.console.print(report.compact)
        case let format: invocation.console.print(try OutputTemplate(format).render(report))
        }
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

extension EngineClient {
    private struct Features: Decodable {
        let level: FeatureLevel

        enum CodingKeys: String, CodingKey { case level = "Level" }
    }

    /// Whether every node has this level. Docker Engine has no such route, and a proxy before its socket may refuse it.
    func supports(_ level: FeatureLevel) async throws(SwarmError) -> Bool {
        do throws(SwarmError) {
            let features: Features = try await get("/swarmd/features")
            return features.level >= level
        } catch {
            guard [.notFound, .permissionDenied, .unimplemented].contains(error.code) else { throw error }
            return false
        }
    }
}
