import Compose
import SwarmClient
import SwarmCore
import SwarmModel

/// Checks the networks, secrets and configs that a stack uses and does not create.
enum StackExternals {
    /// Fails with everything that must be there already and is not, at once.
    static func check(_ specs: StackSpecs, _ state: StackState, _ client: EngineClient) async throws {
        let missing: [(kind: StackPlan.Kind, name: String)] = missing(specs, state)
        guard !missing.isEmpty else { return }
        let limit: StackLimit? = await StackLimit.of(client)
        let complaints: [String] = missing.map { kind, name in
            if let limit { return limit.explanation(of: kind, name, for: specs.namespace) }
            guard kind == .network else { return "\(kind.rawValue) not found: \(name)" }
            return "network \"\(name)\" is declared as external, but could not be found. "
                + "You need to create a swarm-scoped network before the stack is deployed"
        }
        throw CommandFailure(complaints.joined(separator: "\n"))
    }

    /// The same objects for the dashboard.
    static func report(_ specs: StackSpecs, _ state: StackState, _ client: EngineClient) async -> [JSONValue] {
        let missing: [(kind: StackPlan.Kind, name: String)] = missing(specs, state)
        let limit: StackLimit? = missing.isEmpty ? nil : await StackLimit.of(client)
        return missing.map { kind, name in
            var item: JSONValue = ["Kind": .string(kind.rawValue), "Name": .string(name)]
            if let remedy = limit?.sharing(kind, name, for: specs.namespace) { item["Remedy"] = .string(remedy) }
            return item
        }
    }

    private static func missing(_ specs: StackSpecs, _ state: StackState) -> [(kind: StackPlan.Kind, name: String)] {
        let predefined = ["host", "bridge", "none", "default"]
        let kinds: [(StackPlan.Kind, [String], Set<String>)] = [
            (.network, specs.externalNetworks, Set(state.networks.map(\.spec.name) + predefined)),
            (.secret, specs.externalSecrets, Set(state.secrets.map(\.spec.name))),
            (.config, specs.externalConfigs, Set(state.configs.map(\.spec.name))),
        ]
        return kinds.flatMap { kind, wanted, known in wanted.filter { !known.contains($0) }.map { (kind, $0) } }
    }
}
