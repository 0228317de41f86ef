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

    /// Prints the pending changes once, although each write of a service returns them too.
    func warn(on console: Console) {
        guard let warning = PendingChange.warning(pendingChanges ?? []) else { return }
        console.complain(warning)
        console.omit([warning])
    }

    enum CodingKeys: String, CodingKey {
        case level = "Level"
        case pendingChanges = "PendingChanges"
    }
}
