import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Warns of the services that look renamed, and makes them wait for their old ones if the swarm can.
enum StackRenames {
    private struct Features: Decodable {
        let level: FeatureLevel

        enum CodingKeys: String, CodingKey { case level = "Level" }
    }

    static func mark(_ specs: inout StackSpecs, over state: StackState, _ invocation: Invocation) async throws {
        let prunes: Bool = invocation.isOn("prune")
        var marked: StackSpecs = specs
        var warnings: [String] = marked.markRenames(over: state, prunes: prunes, canWait: true)
        if !warnings.isEmpty, try await !canWait(invocation.client) {
            warnings = specs.markRenames(over: state, prunes: prunes, canWait: false)
        } else {
            specs = marked
        }
        for warning in warnings { invocation.console.complain("Warning: " + warning.printable) }
    }

    /// Docker Engine has no such route, and a proxy before its socket may refuse it.
    private static func canWait(_ client: EngineClient) async throws(SwarmError) -> Bool {
        do throws(SwarmError) {
            let features: Features = try await client.get("/swarmd/features")
            return features.level >= .safeguards
        } catch {
            guard [.notFound, .permissionDenied, .unimplemented].contains(error.code) else { throw error }
            return false
        }
    }
}
