import APITypes
import EngineHTTP
import Execution
import HostSystem
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Looks for the image that a rollback would return to, on the nodes and then in its registry.
struct RollbackImageCheck: Sendable {
    private static let nodeTimeout: Duration = .seconds(3)
    private static let registryTimeout: Duration = .seconds(5)

    let api: NodeAPI

    /// A stack's rollback is a series of updates, so its client asks beforehand, with each service's spec.
    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/image-availability", access: .deployer, stacks: .filtered) { request in
            let question: ImageQuestion = try await ImageQuestion(request, api)
            return try .report(await report(on: question.spec, login: question.login, in: question.store))
        }
    }

    /// Refuses a service's rollback to an image that is gone, and returns a warning if that is unknown.
    ///
    /// A rollback to tasks that still run, such as the abort of a rollout, waits for nobody.
    func check(_ request: ControlRequest) async throws(SwarmError) -> String? {
        guard case .updateService(let id, _, let asked, let options) = request,
            options.rollback || options.revision != nil
        else { return nil }
        let store: ObjectStore = await api.snapshot()
        guard let service = store.services[id],
            let spec = options.rollback ? service.previousSpec : asked,
            let image = Self.image(of: spec), image != Self.image(of: service.spec),
            !store.tasks(ofService: id).contains(where: {
                $0.status.state == .running && $0.desiredState <= .running && $0.spec.containerSpec?.image == image
            })
        else { return nil }
        let login: String? = options.rollback ? service.previousRegistryAuth : options.registryAuth
        // A stored login that names no server must not reach the registry of another image.
        let present: String? = LoginScope.bind(service.registryAuth, to: service.spec)
        let found: ImageAvailabilityReport = await report(on: spec, login: login ?? present, in: store)
        guard let reason = found.error else { return found.warning }
        throw SwarmError(
            .failedPrecondition,
            "cannot roll back service \(spec.name): \(reason). Or choose an image with `service update --image`")
    }

    func report(on spec: ServiceSpec, login: String?, in store: ObjectStore) async -> ImageAvailabilityReport {
        guard let image = Self.image(of: spec), let key = ImageKey(image) else { return ImageAvailabilityReport() }
        let nodes: [Node] = store.nodes.sorted
        let answers: [ObjectID: Result<ImagePresence, SwarmError>] = await api.node.nodeCalls.callAll(
            ImageCalls.presence, on: nodes.map(\.id).filter { !store.isNodeDown($0) }, timeout: Self.nodeTimeout,
            totalTimeout: Self.nodeTimeout
        ) { _ in key.name }
        var availability: ImageAvailability = ImageAvailability(of: key, stack: spec.labels?[StackLabel.namespace])
        for node in nodes { availability.add(ImageDirectory.holder(node), try? answers[node.id]?.get()) }
        if availability.isInSwarm { return ImageAvailabilityReport() }
        return switch availability.verdict(registry: await registryFailure(for: key, login: login)) {
        case .available: ImageAvailabilityReport()
        case .doubtful(let warning): ImageAvailabilityReport(warning: warning)
        case .gone(let reason): ImageAvailabilityReport(error: reason)
        }
    }

    private func registryFailure(for key: ImageKey, login: String?) async -> SwarmError? {
        guard key.kind != .id else { return SwarmError(.notFound, "an ID names no registry") }
        let digest: String? = ImageReference(key.name)?.digest
        do throws(SwarmError) {
            _ = try await Deadline.run(within: Self.registryTimeout, "the registry") { () async throws(SwarmError) in
                try await api.images.distribution(key.name, registryAuth: login, known: digest)
            }
            return nil
        } catch { return error }
    }

    private static func image(of spec: ServiceSpec) -> String? { spec.taskTemplate.containerSpec?.image }
}
