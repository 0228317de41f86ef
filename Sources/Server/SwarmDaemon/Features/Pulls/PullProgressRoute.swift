import APITypes
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// `GET /swarmd/pulls`: the pulls that tasks wait for. It asks their nodes, so progress never enters the Raft log.
struct PullProgressRoute: DaemonFeature {
    private nonisolated static let call = NodeCall<AnyManager, [String], [String: ImagePullProgress]>(
        "nodes.image-pulls")
    private nonisolated static let timeout: Duration = .seconds(1)
    private nonisolated static let maximumNodes: Int = 100

    init(_ node: NodeParts) {}

    func start(on host: DaemonHost) async {
        let tracker: PullTracker = host.runtime.images.pullTracker
        host.calls.on(Self.call) { images, _ throws(SwarmError) in
            var result: [String: ImagePullProgress] = [:]
            for image in images { result[image] = await tracker.progress(of: image) }
            return result
        }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.GET, "/swarmd/pulls", access: .viewer, stacks: .filtered) { request in
            let store: ObjectStore = try await api.read()
            let images: [ObjectID: [String]] = try Self.awaitedImages(request, store)
            let nodes: [ObjectID] = Array(images.keys.sorted().prefix(Self.maximumNodes))
            let responses = await api.node.nodeCalls.callAll(
                Self.call, on: nodes, timeout: Self.timeout, totalTimeout: Self.timeout
            ) { images[$0] ?? [] }
            var pulls: [NodePull] = []
            for node in nodes {
                // An unreachable node only shows no progress.
                guard case .success(let progress) = responses[node] else { continue }
                let name: String = store.nodes[node]?.displayName ?? node
                pulls += (images[node] ?? []).compactMap { image in
                    progress[image].map { NodePull(node: name, image: image, progress: $0) }
                }
            }
            return try .report(pulls)
        }
    }

    /// The images of the selected tasks that have no container yet, by node.
    private nonisolated static func awaitedImages(
        _ request: Request, _ store: ObjectStore
    ) throws -> [ObjectID: [String]] {
        let visible = Visibility(request.principal, store)
        let (id, stack) = (try request.value("service").map { try visible.service($0).id }, request.value("stack"))
        var images: [ObjectID: Set<String>] = [:]
        store.services.forEach { service in
            guard id == nil || service.id == id, stack == nil || service.spec.labels?[StackLabel.namespace] == stack,
                visible.includes(service)
            else { return }
            store.forEachTask(ofService: service.id) { task in
                guard (.assigned ... .preparing).contains(task.status.state), task.desiredState <= .complete,
                    let node = task.nodeID, !store.isNodeDown(node), let image = task.spec.containerSpec?.image
                else { return }
                images[node, default: []].insert(image)
            }
        }
        return images.mapValues { $0.sorted() }
    }
}
