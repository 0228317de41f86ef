import Admission
import Ports
import RegistryClient
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Applies the image policies to standalone containers.
///
/// A worker has no policies and must not get a scanner's token, so a manager checks the image for it.
@NodeLoop
final class ContainerImageGate {
    private nonisolated static let call = NodeCall<StoredNode, Query, Response>("images.check")
    /// A local image has several digests if it was pulled under several.
    private nonisolated static let maximumDigests = 4

    private struct Query: Codable, Sendable {
        var image: String
        /// The digests under which the node pulled this image from the repository that it names.
        var localDigests: [String]
        var stack: String?
        var registryAuth: String?
        /// For the base of a build whose result is scanned.
        var skipsScanners: Bool?
    }

    /// Holds a refusal as a value, because after an error the next manager would be called.
    private struct Response: Codable, Sendable {
        var image: String?
        var refusal: String?
    }

    let presence: ImagePolicyPresence
    private var pullLogin: @Sendable (String) async -> String? = { _ in nil }
    private let driver: NodeDriver
    nonisolated let checker: ImageChecker

    init(_ driver: NodeDriver, _ checker: ImageChecker, _ presence: ImagePolicyPresence) {
        (self.driver, self.checker, self.presence) = (driver, checker, presence)
    }

    /// A request to create a container has no registry login. `login` returns that of a repository's last pull.
    func usePullLogins(_ login: @escaping @Sendable (String) async -> String?) { pullLogin = login }

    /// Returns the request with its image pinned to the digest that was verified, if a policy verifies images.
    func admit(_ request: ContainerRequest, images: any ImageStore, skipsScanners: Bool = false)
        async throws(SwarmError) -> ContainerRequest
    {
        guard await presence.hasPolicies() else { return request }
        var query = Query(image: request.image, localDigests: [], stack: request.labels[StackLabel.namespace])
        query.skipsScanners = skipsScanners
        if let reference = ImageReference(request.image) {
            query.localDigests = try await images.image(request.image).repoDigests.compactMap { ImageReference($0) }
                .filter { $0.repository == reference.repository }.compactMap(\.digest)
            query.registryAuth = await pullLogin(reference.repository)
        }
        let response: Response
        do throws(SwarmError) { response = try await send(query) } catch {
            throw ImageRequirements.refusal(
                of: request.image, ["the swarm has an image policy, but no manager could check the image: \(error)"])
        }
        guard let image = response.image else { throw SwarmError(.permissionDenied, response.refusal ?? "") }
        var request = request
        (request.image, request.spec.image) = (image, image)
        return request
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { query, caller throws(SwarmError) in await self.check(query, in: caller.store) }
    }

    private func send(_ query: Query) async throws(SwarmError) -> Response {
        if driver.isManager { return try await check(query, in: driver.read()) }
        return try await ManagerClient(driver: driver).call(Self.call, query, timeout: ImageVerifier.maximumDuration)
    }

    private nonisolated func check(_ query: Query, in store: ObjectStore) async -> Response {
        do { return Response(image: try await verifiedImage(query, in: store)) } catch {
            return Response(refusal: error.description)
        }
    }

    /// The container runs the local image. So its digest is verified, and not what the tag names in the registry now.
    private nonisolated func verifiedImage(_ query: Query, in store: ObjectStore) async throws(SwarmError) -> String {
        var requirements = try store.imageRequirements(stack: query.stack)
        if query.skipsScanners == true { requirements = requirements.withoutScanners }
        guard !requirements.isEmpty else { return query.image }
        let reference = try requirements.checkReference(query.image)
        guard requirements.needsVerification else { return query.image }
        let local = query.localDigests.prefix(Self.maximumDigests).map { "\(reference.familiar)@\($0)" }
        var failure = ImageRequirements.refusal(
            of: query.image,
            ["the local image was not pulled from \(reference.repository), so it cannot be verified. Pull it first"])
        for image in reference.digest == nil ? local : [query.image] {
            do {
                return try await checker.verify(
                    image, against: requirements, registryAuth: query.registryAuth, stack: query.stack, service: nil,
                    for: PoolOwner(stack: query.stack)
                ).image
            } catch { failure = error }
        }
        throw failure
    }
}
