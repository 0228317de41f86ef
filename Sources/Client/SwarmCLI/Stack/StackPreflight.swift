import Compose
import LogDrivers
import SwarmClient
import SwarmCore
import SwarmModel

/// Compares a deployment with what the swarm can provide, before anything is changed.
enum StackPreflight {
    private struct EngineVersion: Decodable {
        var platform: [String: String]?

        enum CodingKeys: String, CodingKey { case platform = "Platform" }
    }

    /// Warns of services that cannot be placed, and fails if an object cannot be created.
    static func run(_ intent: StackIntent, _ invocation: Invocation) async throws {
        let nodes = try await invocation.client.nodes()
        for warning in PlacementCheck.warnings(intent.specs, nodes: nodes) { invocation.console.complain(warning) }
        for warning in CreationCheck.warnings(intent.specs, over: intent.snapshot.state) {
            invocation.console.complain(warning)
        }
        var errors = CreationCheck.errors(intent.specs, intent.plan, over: intent.snapshot.state)
        errors += try await StackAdmission.errors(intent, invocation)
        errors += try await StackJobReview.errors(intent, invocation.client)
        if errors.isEmpty { errors = try await StackImageReview.errors(intent, invocation) }
        let logWarnings = intent.specs.services.compactMap { logWarning(for: $0.spec) }
        guard !errors.isEmpty || !logWarnings.isEmpty else { return }
        // Docker Engine has drivers that swarmd lacks, and decides for itself.
        let version: EngineVersion = try await invocation.client.get("/version")
        guard version.platform?["Name"] == "swarmd" else { return }
        for warning in logWarnings { invocation.console.complain(warning) }
        guard errors.isEmpty else { throw CommandFailure((errors + ["Nothing was changed."]).joined(separator: "\n")) }
    }

    private static func logWarning(for spec: ServiceSpec) -> String? {
        guard let logging = spec.taskTemplate.logDriver, let name = logging.name, !["", "none"].contains(name),
            let driver = LogDriver(name: name)
        else { return nil }
        do throws(SwarmError) {
            _ = try LogOptionCheck.check(driver: name, options: logging.options ?? [:])
            _ = try LogRetention(driver: driver, options: logging.options ?? [:])
            return nil
        } catch {
            return "service \(spec.name): its tasks cannot start with these log options: \(error.message)"
        }
    }
}
