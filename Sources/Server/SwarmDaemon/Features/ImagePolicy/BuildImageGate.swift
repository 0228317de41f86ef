import Ports
import RegistryClient
import SwarmCore
import SwarmModel
import SwarmNode

/// Applies the image policies to one build. Scanners judge its result, so that it can fix its base, and all other rules
/// judge the base.
@NodeLoop
final class BuildImageGate {
    private let api: NodeAPI
    /// Nil on a worker. No scanner can read its result, so they judge its bases.
    private let requirements: ImageRequirements?
    private let stack: String?
    private let owner: PoolOwner
    private var bases: [ContainerRequest] = []

    nonisolated init(_ api: NodeAPI, _ requirements: ImageRequirements?, stack: String?, for owner: PoolOwner) {
        (self.api, self.requirements, self.stack, self.owner) = (api, requirements, stack, owner)
    }

    private var gate: ContainerImageGate? { api.node.feature(ImagePolicyFeature.self)?.containers }

    /// Returns the reference by which to read the base.
    func admit(base name: String) async throws(SwarmError) -> String {
        let labels: [String: String] = stack.map { [StackLabel.namespace: $0] } ?? [:]
        let request = ContainerRequest(id: "", name: "", image: name, spec: ContainerSpec(), labels: labels)
        bases.append(request)
        return try await gate?.admit(request, images: api.images, skipsScanners: requirements != nil).image ?? name
    }

    /// Returns warnings. `image` is the result's reference with its digest, or its ID.
    func admit(result image: String, digest: String) async throws(SwarmError) -> [String] {
        guard let requirements, requirements.hasScanner, let gate else { return [] }
        let outcome: ImageVerifier.Scan = try await gate.checker.run(
            on: image, registryAuth: nil, stack: stack, service: nil, for: owner
        ) { @Sendable in await $0.scan(image, digest: digest, under: requirements.policies) }
        guard let violation = outcome.violation else { return outcome.warnings }
        guard !outcome.isLocal else { throw ImageRequirements.refusal(of: image, [violation]) }
        // A scanner that reads registries cannot find the result before it is pushed. It gets it with the deployment.
        for base in bases {
            do { _ = try await gate.admit(base, images: api.images) } catch {
                throw ImageRequirements.refusal(of: image, [violation, "nor is its base approved: \(error)"])
            }
        }
        return outcome.warnings + ["only the base of image \(image) is approved so far: \(violation)"]
    }
}
