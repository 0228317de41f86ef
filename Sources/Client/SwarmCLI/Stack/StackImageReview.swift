import SwarmClient
import SwarmCore
import SwarmModel

/// Checks a deployment's images against the image policies, before anything is changed.
enum StackImageReview {
    /// Returns the refusals.
    static func errors(
        _ services: [ServiceSpec], logins: [String: String], _ invocation: Invocation
    ) async throws -> [String] {
        let client = invocation.client
        // Docker Engine lacks the route. The leader decides in any case.
        guard !services.isEmpty, let policies: [ImagePolicyListing] = try? await client.get("/swarmd/image-policies"),
            !policies.isEmpty, await mayDeploy(invocation)
        else { return [] }
        var errors: [String] = []
        for spec in services {
            guard spec.taskTemplate.containerSpec?.image != nil else { continue }
            let auth: String? = logins[spec.name]
            do throws(SwarmError) {
                try await client.post(
                    "/swarmd/image-review", body: spec, headers: auth.map { [("X-Registry-Auth", $0)] } ?? [])
            } catch {
                guard error.code == .permissionDenied else { throw error }
                errors.append("service \(spec.name): \(error.message)")
            }
        }
        return errors
    }

    /// A viewer may plan a deployment, but may not make the daemon call registries.
    private static func mayDeploy(_ invocation: Invocation) async -> Bool {
        (try? await invocation.client.json("/swarmd/whoami"))?["Role"]?.text != Role.viewer.rawValue
    }
}
