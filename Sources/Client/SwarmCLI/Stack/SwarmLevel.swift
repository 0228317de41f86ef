import SwarmClient
import SwarmCore
import SwarmModel

/// The swarm's feature level, and the changes for whose confirmation it waits.
struct SwarmLevel: Decodable {
    let level: FeatureLevel
    /// A manager of release 0.5 sends none.
    private let pendingChanges: [PendingChange]?

    /// Docker Engine has no such route, and a proxy before its socket may refuse it.
    static func read(from client: EngineClient) async throws(SwarmError) -> SwarmLevel? {
        do throws(SwarmError) { return try await client.get("/swarmd/features") } catch {
            guard [.notFound, .permissionDenied, .unimplemented].contains(error.code) else { throw error }
            return nil
        }
    }

    /// Prints the pending changes. The writes of a rehearsed deployment do not repeat them.
    func warn(on console: Console) {
        if let warning = PendingChange.warning(pendingChanges ?? []) { console.complain(warning) }
    }

    enum CodingKeys: String, CodingKey {
        case level = "Level"
        case pendingChanges = "PendingChanges"
    }
}
