import AsyncHTTPClient
import NIOHTTP1
package import SwarmCore

extension EngineClient {
    /// Opens the audit log, as JSON lines. The warning says why records may be missing.
    package func audit(_ query: Query) async throws(SwarmError) -> (warning: String?, stream: EngineStream) {
        let response = try await open(.get, "/swarmd/audit", query, headers: [])
        return (response.headers.first(name: "x-swarmd-warning"), EngineStream(body: response.body))
    }
}
