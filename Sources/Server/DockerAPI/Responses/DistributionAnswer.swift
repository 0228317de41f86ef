import EngineHTTP
import NIOHTTP1
package import Ports
package import SwarmCore
import SwarmModel

/// The answer of `GET /distribution/NAME/json`. Beyond Docker's, a registry's refusal has a `reason`.
package enum DistributionAnswer {
    static func response(to request: Request, from images: any ImageStore) async throws(SwarmError) -> Response {
        let headers: HTTPHeaders = request.head.headers
        do throws(SwarmError) {
            let found: DistributionInfo = try await images.distribution(
                request.capture("name"), registryAuth: headers.first(name: "x-registry-auth"),
                known: headers.first(name: "x-swarmd-known-digest"))
            return .json(.ok, body(found).compact)
        } catch {
            guard let refusal = error.refusal else { throw error }
            let body: JSONValue = ["message": .string(error.description), "reason": .string(refusal.rawValue)]
            return .json(StatusMapping.describe(error).status, body.compact)
        }
    }

    package static func body(_ found: DistributionInfo) -> JSONValue {
        let descriptor: JSONValue = [
            "mediaType": .string(found.mediaType), "digest": .string(found.digest), "size": .integer(found.sizeBytes),
        ]
        let platforms: [JSONValue] = found.platforms.map {
            ["architecture": .string($0.architecture ?? ""), "os": .string($0.os ?? "")]
        }
        return ["Descriptor": descriptor, "Platforms": .array(platforms)]
    }
}
