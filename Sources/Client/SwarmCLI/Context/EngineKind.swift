import SwarmClient
import SwarmCore

extension EngineClient {
    private struct EngineVersion: Decodable {
        var platform: [String: String]?

        enum CodingKeys: String, CodingKey { case platform = "Platform" }
    }

    /// False for Docker Engine.
    func isSwarmd() async throws(SwarmError) -> Bool {
        let version: EngineVersion = try await get("/version")
        return version.platform?["Name"] == "swarmd"
    }
}
