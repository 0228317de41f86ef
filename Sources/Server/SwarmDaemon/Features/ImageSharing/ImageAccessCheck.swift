import APITypes
import ContainerdRuntime
import EngineHTTP
import Execution
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// Tells a client whether the tasks of a service would lack a registry login.
struct ImageAccessCheck: Sendable {
    /// How one node gets an image if its task has no login.
    enum Supply: String, Sendable, Codable {
        /// It offers the image to other nodes.
        case shared
        /// The registry lets it in, as with the node's own login.
        case pulled
        /// It has the image, or its registry was too slow to say.
        case possible
        case impossible
    }

    struct Answer {
        var isManager: Bool
        /// Whether it may run a task of the service.
        var isEligible: Bool
        /// Nil if it did not answer.
        var supply: Supply?
    }

    /// A node waits for its registry for up to 10 s.
    private static let nodeTimeout: Duration = .seconds(12)

    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/image-access", access: .deployer, stacks: .filtered) { request in
            try .report(await report(on: ImageQuestion(request, api)))
        }
    }

    /// A node's answer to the call.
    static func supply(of key: ImageKey, _ images: ImageService) async throws(SwarmError) -> Supply {
        let presence: ImagePresence = try await SharedImageStore(images).presence(of: key)
        guard presence.offered.images.isEmpty else { return .shared }
        guard let reference = ImageReference(key.name) else { return .impossible }
        do throws(SwarmError) {
            _ = try await LocalTags(images).registryDigest(of: reference, registryAuth: nil)
            return .pulled
        } catch {
            let isOpen: Bool = error.code == .deadlineExceeded || error.refusal == .limit
            return presence.isPresent || isOpen ? .possible : .impossible
        }
    }

    /// The verdict after the registry has refused the tasks' login. Only managers share tags.
    static func access(to key: ImageKey, _ answers: [Answer]) -> ImageAccessReport.Access {
        let sources: [Answer] = answers.filter { $0.isManager || !key.isTag }
        if sources.contains(where: { $0.supply == .shared }) { return .granted }
        let supplies: [Supply?] = answers.filter(\.isEligible).map(\.supply)
        guard !supplies.isEmpty else { return .partial }
        if supplies.allSatisfy({ $0 == .pulled || $0 == .shared }) { return .granted }
        let isCertain: Bool = supplies.allSatisfy { $0 == .impossible } && sources.allSatisfy { $0.supply != nil }
        return isCertain ? .refused : .partial
    }

    private func report(on question: ImageQuestion) async -> ImageAccessReport {
        guard let key = ImageKey(question.spec.taskTemplate.containerSpec?.image ?? ""), key.kind != .id,
            let reference = ImageReference(key.name), let tags = await api.localTags
        else { return ImageAccessReport(.granted) }
        do throws(SwarmError) {
            _ = try await tags.registryDigest(of: reference, registryAuth: question.login)
            return ImageAccessReport(.granted)
        } catch {
            guard error.refusal == .loginRequired || error.refusal == .loginRefused else {
                return ImageAccessReport(.unknown, error: error.description)
            }
            return ImageAccessReport(Self.access(to: key, await answers(key, question)), error: error.description)
        }
    }

    private func answers(_ key: ImageKey, _ question: ImageQuestion) async -> [Answer] {
        let nodes: [Node] = question.store.nodes.sorted.filter { !question.store.isNodeDown($0.id) }
        let supplies: [ObjectID: Result<Supply, SwarmError>] = await api.node.nodeCalls.callAll(
            ImageCalls.supply, on: nodes.map(\.id), timeout: Self.nodeTimeout, totalTimeout: Self.nodeTimeout
        ) { _ in key.name }
        return nodes.map { node in
            Answer(
                isManager: node.spec.role == "manager",
                isEligible: node.spec.availability == "active" && node.satisfies(question.spec.taskTemplate.placement),
                supply: try? supplies[node.id]?.get())
        }
    }
}
