import Admission
import BuildKitAPI
import BuildPlanning
import HostSystem
import ImageBuilding
import NameService
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

/// Gives one build its base images, its network and its client.
struct NodeBuild: BuildNode {
    let build: AdmittedBuild
    let gate: BuildImageGate
    let logins: RegistryLoginTable
    /// Nil if the request has all that the client can give.
    let session: SessionInputs?
    let send: @Sendable (BuildProgress) async throws -> Void

    var forbidsHostPaths: Bool { build.permit.forbidsHostPaths }
    var forbidsHostNetwork: Bool { build.permit.forbidsHostNetwork }
    private var api: NodeAPI { build.api }
    private var stack: String? { build.options.stack }

    func report(_ progress: BuildProgress) async throws { try await send(progress) }

    func supply(_ needs: BuildNeeds, to job: BuildJob) async throws {
        for warning in try await session?.supply(needs, to: job) ?? [] { try await report(.warning(warning)) }
    }

    /// A public image needs no login, so a broken credential helper only warns.
    private func registryAuth(for image: String) async throws -> String? {
        if let header = logins.header(for: image) { return header }
        guard let domain = ImageReference(image)?.domain else { return nil }
        do throws(SwarmError) {
            return try await session?.login(for: domain).flatMap(RegistryLoginTable.header(username:secret:))
        } catch {
            try await report(.warning("\(image) is pulled without a login: \(error)"))
            return nil
        }
    }

    func baseImage(_ written: String, pulls asksToPull: Bool) async throws -> String {
        let replacement: BaseImages.Replacement? = session?.bases.replacement(for: written)
        let (name, pulls) = (replacement?.image ?? written, asksToPull && replacement?.isBuilt != true)
        // Before any registry is called.
        if let requirements = build.requirements, !requirements.isEmpty { try requirements.checkReference(name) }
        if replacement?.isBuilt != true { try await session?.checkPolicy(image: name) }
        let isPresent = (try? await api.images.image(name)) != nil
        if pulls || !isPresent {
            try await report("Pulling \(name)\n")
            do {
                let login: String? = try await registryAuth(for: name)
                let steps = PullOwner.local.withValue(build.owner) { api.images.pull(name, registryAuth: login) }
                for try await step in steps where step.current == nil {
                    try await report((step.id.map { $0 + ": " } ?? "") + step.status + "\n")
                }
            } catch let error as SwarmError {
                throw SwarmError(error.code, "cannot pull the base image \(name)", cause: error.description)
            }
        }
        return try await gate.admit(base: name)
    }

    func admit(result image: String, digest: String) async throws {
        for warning in try await gate.admit(result: image, digest: digest) { try await report(.warning(warning)) }
    }

    func rule(forImage reference: String) -> ImageRule? { build.ownership?.rule(for: [reference]) }

    func openNetwork(id: String, isConnected: Bool) async throws(SwarmError) -> (namespace: String, resolvConf: String)
    {
        try await api.node.standalone.openSandbox(
            id, on: isConnected ? build.networkID ?? "bridge" : nil, stack: stack, permit: build.permit)
        let search = api.node.context.ports.network.hostResolver().search
        return (
            api.facts.namespaceDirectory + "/" + id, DNSConfig().resolverFile(isOnOverlay: true, searchDomains: search)
        )
    }

    func closeNetwork(id: String) async { await api.node.standalone.closeSandbox(id) }
}
