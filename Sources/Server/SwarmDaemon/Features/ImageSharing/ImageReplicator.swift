import CoreMetrics
import Execution
import Logging
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Telemetry

/// On the leader, has a second node fetch each shared image that a service or revision needs, one image at a time.
@NodeLoop
final class ImageReplicator {
    private static let checkInterval: Duration = .seconds(2)
    /// Removals and new builds change no stored object, so only a survey finds them.
    private static let surveyInterval: Duration = .seconds(60)
    private static let retryInterval: Duration = .seconds(10)
    private static let copyTimeout: Duration = .seconds(1800)
    private static let maximumTargets: Int = 3
    private static let uncopied: Meter = Meter(
        "swarmd_images_without_second_copy",
        help: "Built or loaded images that services need, and that the leader failed to copy to a second node.")

    private let context: NodeContext
    private let view: NodeView
    private let nodeCalls: NodeCalls
    private let directory: ImageDirectory
    /// The stored services and stack revisions that have changed since the last check.
    private var changed: Set<ObjectID> = []
    /// The needed images that were checked. Between surveys it may hold some that are no longer needed.
    private var images: Set<ImageKey> = []
    /// Whether ``images`` may differ from what the store says.
    private var isOutdated: Bool = true

    init(_ context: NodeContext, _ view: NodeView, _ nodeCalls: NodeCalls, _ directory: ImageDirectory) {
        (self.context, self.view, self.nodeCalls, self.directory) = (context, view, nodeCalls, directory)
    }

    func note(_ commit: Commit) {
        guard view.isLeader else {
            isOutdated = true
            return
        }
        for change in commit.changes {
            let id: ObjectID
            switch change.after ?? change.before {
            case .service(let service):
                id = service.id
                // The image may be built again before another service uses it.
                if change.after == nil, let key = ImageKey(service.spec.taskTemplate.containerSpec?.image ?? "") {
                    images.remove(key)
                }
            case .config(let config) where config.spec.labels?[StackLabel.revision] != nil: id = config.id
            default: continue
            }
            if change.after == nil { changed.remove(id) } else { changed.insert(id) }
            isOutdated = true
        }
    }

    func run() async {
        var nodes: Set<ObjectID> = []
        var (index, nextSurvey): (UInt64, Instant) = (0, context.clock.now())
        while await context.clock.tick(every: Self.checkInterval) {
            guard view.isLeader else {
                if index != 0 { Self.uncopied.set(0) }
                (images, changed, nodes, index, isOutdated) = ([], [], [], 0, true)
                continue
            }
            if view.store.index != index {
                var ready: Set<ObjectID> = []
                view.store.nodes.forEach { if $0.status.state == "ready" { ready.insert($0.id) } }
                if ready != nodes { nextSurvey = context.clock.now() }
                (nodes, index) = (ready, view.store.index)
            }
            let added: Set<ImageKey> = await takeAddedImages()
            // Images are built on managers. Asking them first spares the other nodes a call for each registry image.
            guard nextSurvey <= context.clock.now() ? true : await isAnyOnOneManager(added) else { continue }
            if exchange(&isOutdated, with: false) {
                images = Set(await directory.needs.images(in: view.store) { _ in true }.keys)
            }
            let failures: Int = await replicate(images)
            Self.uncopied.set(failures)
            nextSurvey = context.clock.now() + (failures == 0 ? Self.surveyInterval : Self.retryInterval)
        }
    }

    private func takeAddedImages() async -> Set<ImageKey> {
        guard !changed.isEmpty else { return [] }
        let needed: Set<ImageKey> = await directory.needs.images(of: exchange(&changed, with: []), in: view.store)
        defer { images.formUnion(needed) }
        return needed.subtracting(images)
    }

    private func isAnyOnOneManager(_ keys: Set<ImageKey>) async -> Bool {
        guard !keys.isEmpty else { return false }
        let survey: ImageSurvey = await directory.survey(nil, managersOnly: true)
        return await Self.underReplicated(keys, in: survey).isEmpty == false
    }

    /// Returns the number of images that no node could copy.
    private func replicate(_ keys: Set<ImageKey>) async -> Int {
        guard !keys.isEmpty else { return 0 }
        let survey: ImageSurvey = await directory.survey(nil, managersOnly: keys.allSatisfy(\.isTag))
        var failures: Int = 0
        images: for key in await Self.underReplicated(keys, in: survey) {
            let targets: [ImageHolder] = survey.copyTargets(for: key)
            for target in targets.prefix(Self.maximumTargets) {
                if await copy(key, to: target) { continue images }
            }
            if !targets.isEmpty { failures += 1 }
        }
        return failures
    }

    @concurrent private nonisolated static func underReplicated(
        _ keys: Set<ImageKey>, in survey: ImageSurvey
    ) async -> [ImageKey] {
        keys.filter { (1..<ImageSurvey.copies).contains(survey.keepers(of: $0).count) }.sorted()
    }

    private func copy(_ key: ImageKey, to node: ImageHolder) async -> Bool {
        directory.orderedCopy = (node.nodeID, key)
        defer { directory.orderedCopy = nil }
        let deadline: Instant = context.clock.now() + Self.copyTimeout
        var metadata: Logger.Metadata = ["image": "\(key)", "node.id": "\(node.nodeID)"]
        while view.isLeader, context.clock.now() < deadline, !Task.isCancelled {
            switch await nodeCalls.call(ImageCalls.copy, on: node.nodeID, key.name, timeout: OrderedCopies.wait * 2) {
            case .success(false): continue
            case .success(true):
                context.logger.info("copied an image to a second node", metadata: metadata)
                return true
            case .failure(let error):
                metadata["error"] = "\(error)"
                context.logger.warning("failed to copy an image to a second node", metadata: metadata)
                return false
            }
        }
        return false
    }
}
