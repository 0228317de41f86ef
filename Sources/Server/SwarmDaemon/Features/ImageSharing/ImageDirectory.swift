import Execution
import HostSystem
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A manager's answers about shared images: who may have one, where it is, and who must keep it.
///
/// It asks the nodes each time and caches nothing, so a removed tag stops resolving at once.
@NodeLoop
final class ImageDirectory {
    /// A quick search comes before every pull from a registry.
    nonisolated static let quickTimeout: Duration = .seconds(2)
    nonisolated static let thoroughTimeout: Duration = .seconds(5)

    /// The copy that the leader has ordered, which entitles the node to the image like a task.
    var orderedCopy: (node: ObjectID, image: ImageKey)?
    nonisolated let needs: NeededImages = NeededImages()
    private let view: NodeView
    private let nodeCalls: NodeCalls
    /// Searches of all nodes that are in progress. Many nodes may miss one image at the same time.
    private var searches: [ImageKey: Task<ImageSurvey, Never>] = [:]

    init(_ view: NodeView, _ nodeCalls: NodeCalls) { (self.view, self.nodeCalls) = (view, nodeCalls) }

    /// Decides by this manager's store, which may lag behind the leader's.
    func isEntitled(_ node: ObjectID, to key: ImageKey) -> Bool {
        if let orderedCopy, orderedCopy == (node, key) { return true }
        // A manager fetches images for its scanner. It could give itself any task.
        return view.store.nodes[node]?.spec.role == "manager" || Self.hasTask(node, with: key, in: view.store)
    }

    func authorize(_ node: ObjectID, for key: ImageKey) async throws(SwarmError) {
        try view.requireManager()
        if isEntitled(node, to: key) { return }
        guard Self.hasTask(node, with: key, in: try await view.read()) else {
            throw SwarmError(.permissionDenied, "node \(node) may not fetch \(key): none of its tasks uses that image")
        }
    }

    func locate(_ request: ImageCalls.Locate, for node: ObjectID) async throws(SwarmError) -> ImageLocation {
        let key: ImageKey = try ImageCalls.key(request.image)
        try await authorize(node, for: key)
        guard request.thorough, !key.isTag else {
            let timeout: Duration = request.thorough ? Self.thoroughTimeout : Self.quickTimeout
            return await survey(key, managersOnly: true, timeout: timeout).locate(
                key, architecture: request.architecture)
        }
        let search: Task<ImageSurvey, Never> =
            searches[key]
            ?? Task {
                defer { searches[key] = nil }
                return await survey(key, managersOnly: false)
            }
        searches[key] = search
        return await search.value.locate(key, architecture: request.architecture)
    }

    /// For each name that the node must keep, the reason.
    func objections(to query: ImageRemovalQuery, on node: ObjectID) async throws(SwarmError) -> [String: String] {
        try view.requireManager()
        // A manager that is still catching up may not know the latest revisions.
        let current: ObjectStore? = try? await Deadline.run(within: Self.quickTimeout, "the leader") {
            [view] () throws(SwarmError) in try await view.read()
        }
        guard current != nil || query.removed.contains(where: { ImageKey($0.name)?.isTag == true }) else {
            throw SwarmError(.unavailable, "the leader did not answer")
        }
        let store: ObjectStore = current ?? view.store
        let lost: [ImageKey: String] = await needs.images(in: store, where: query.loses)
        guard !lost.isEmpty, let asker = store.nodes[node] else { return [:] }
        var survey: ImageSurvey = await survey(nil, managersOnly: lost.keys.allSatisfy(\.isTag))
        survey.add(Self.holder(asker), ImageInventory(architecture: "", images: query.removed + query.remaining))
        var reasons: [String: String] = [:]
        for (key, user) in lost.sorted(by: { $0.key < $1.key }) {
            let keepers: [ImageHolder] = survey.keepers(of: key)
            guard keepers.contains(where: { $0.nodeID == node }) else { continue }
            let names: String = keepers.map(\.hostname).sorted().joined(separator: " and ")
            let reason: String = "\(user) needs it, it is in no registry, and the swarm keeps it on \(names)"
            for image in query.removed where key.matches(image) { reasons[image.name] = reason }
        }
        return reasons
    }

    /// Leaves out the copied tags that a manager still offers.
    func uses(of query: ImageUseQuery) async throws(SwarmError) -> [String: ImageUse] {
        try view.requireManager()
        let store: ObjectStore = try await Deadline.run(within: Self.quickTimeout, "the leader") {
            [view] () throws(SwarmError) in try await view.read()
        }
        var uses: [String: ImageUse] = await needs.uses(of: query, in: store)
        let copied: [ImageKey] = query.copiedTags.filter { uses[$0] != nil }.compactMap(ImageKey.init)
        guard !copied.isEmpty else { return uses }
        let offers: ImageSurvey = await survey(nil, managersOnly: true)
        for key in copied where !offers.keepers(of: key).isEmpty { uses[key.name] = nil }
        return uses
    }

    /// Asks the nodes that are up for one image, or for all.
    func survey(_ key: ImageKey?, managersOnly: Bool, timeout: Duration = thoroughTimeout) async -> ImageSurvey {
        var nodes: [ImageHolder] = []
        var asked: [ObjectID] = []
        view.store.nodes.forEach { node in
            guard node.spec.role == "manager" || !managersOnly else { return }
            nodes.append(Self.holder(node))
            if node.status.state != "down" { asked.append(node.id) }
        }
        let answers: [ObjectID: Result<ImageInventory, SwarmError>] = await nodeCalls.callAll(
            ImageCalls.inventory, on: asked, timeout: timeout, totalTimeout: timeout
        ) { _ in ImageCalls.InventoryRequest(image: key?.name) }
        var survey: ImageSurvey = ImageSurvey()
        for node in nodes { survey.add(node, try? answers[node.nodeID]?.get()) }
        return survey
    }

    nonisolated static func hasTask(_ node: ObjectID, with key: ImageKey, in store: ObjectStore) -> Bool {
        var images: Set<String> = []
        store.forEachTask(onNode: node) { task in
            guard task.desiredState < .shutdown, task.status.state <= .running else { return }
            if let image = task.spec.containerSpec?.image { images.insert(image) }
        }
        for operation in store.volumes.activeVerifications where operation.node == node {
            let service: Service? = store.services[operation.verification?.service ?? ""]
            if let image = service?.spec.taskTemplate.containerSpec?.image { images.insert(image) }
        }
        return store.nodes.contains(node) && images.contains { ImageKey($0) == key }
    }

    nonisolated static func holder(_ node: Node) -> ImageHolder {
        ImageHolder(
            nodeID: node.id, hostname: node.description.hostname ?? node.id, isManager: node.spec.role == "manager")
    }
}
