import Admission
import ContainerdRuntime
import HostSystem
import Logging
import Ports
import Store
import SwarmCore
import SwarmModel

/// Finds the image that a tag stands for, if that is one of the swarm's own and not the registry's.
struct TagResolver: Sendable {
    struct Resolution {
        var image: TagReport.Image
        /// Whether the registry might have answered a lookup that has a login.
        var invitesLogin: Bool = false
    }

    private static let maximumDigests: Int = 16
    private static let registryTimeout: Duration = .seconds(5)

    let api: NodeAPI
    let tags: LocalTags

    /// Asks the managers, and the nodes of other architectures, which may have loaded the tag for themselves.
    func survey(_ tag: ImageReference, for caller: Principal) async -> TagSurvey {
        let store: ObjectStore = await api.snapshot()
        let query = ImageCalls.TagQuery(tag: tag.canonical, digests: Self.digests(of: tag, for: caller, in: store))
        let own: ObjectID = await api.node.driver.nodeID ?? ""
        var survey: TagSurvey = TagSurvey(deployed: query.digests)
        survey.add(own, isManager: true, try? await tags.report(on: tag, digests: query.digests))
        var rest: [Node] = store.nodes.sorted.filter { $0.id != own }
        func ask(_ isChosen: (Node) -> Bool) async {
            let nodes: [Node] = rest.filter(isChosen)
            rest.removeAll(where: isChosen)
            let answers: [ObjectID: Result<TagReport, SwarmError>] = await api.node.nodeCalls.callAll(
                ImageCalls.tag, on: nodes.map(\.id).filter { !store.isNodeDown($0) },
                timeout: ImageDirectory.quickTimeout, totalTimeout: ImageDirectory.quickTimeout
            ) { _ in query }
            for node in nodes {
                survey.add(node.id, isManager: node.spec.role == "manager", try? answers[node.id]?.get())
            }
        }
        await ask { $0.spec.role == "manager" }
        if survey.needsWorkers {
            await ask { _ in true }
        } else if let architecture = survey.choice?.image.architecture {
            await ask { !$0.description.platform.runs(architecture) }
        }
        return survey
    }

    /// Nil if the registry decides.
    func resolve(
        _ tag: ImageReference, in survey: TagSurvey, login: String?, for caller: Principal
    ) async -> Resolution? {
        guard let choice = survey.choice, await isVisible(choice.image, as: tag, to: caller) else { return nil }
        var resolution: Resolution = Resolution(image: choice.image)
        var state: TagState = choice.state
        var isInRegistry: Bool = false
        do throws(SwarmError) {
            if !tags.prefersOfflineImages { isInRegistry = try await compare(&state, of: tag, login: login) }
        } catch {
            let isAbsent: Bool = error.code == .notFound
            if isAbsent, state.registryDigest == nil { state.registryDigest = TagState.absent }
            resolution.invitesLogin = login == nil && (isAbsent || error.refusal != nil && error.refusal != .limit)
        }
        if state != choice.state, let owner = choice.owner {
            await send(ImageCalls.TagNote(tag: tag.canonical, state: state), to: owner)
        }
        guard !isInRegistry else { return nil }
        if !choice.image.isKept {
            await send(ImageCalls.TagNote(tag: tag.canonical, keep: choice.image.digest), to: choice.holder)
        }
        return resolution
    }

    /// Adds the registry's answer to the state, and returns whether the registry's image is the one to use.
    private func compare(
        _ state: inout TagState, of tag: ImageReference, login: String?
    ) async throws(SwarmError) -> Bool {
        let found: String = try await tags.registryDigest(of: tag, registryAuth: login)
        let comparison: TagState.Comparison = state.compare(with: found, hasLogin: login != nil)
        var hasMoved: Bool = comparison == .changed
        if comparison == .unknown {
            // An image that was built after the tag was made here cannot have been in the registry at that time.
            let built: Timestamp? = try await Deadline.run(within: Self.registryTimeout, "the registry") {
                [tags] () async throws(SwarmError) in try await tags.registryDate(of: tag, registryAuth: login)
            }
            hasMoved = built.map { $0 > state.since } ?? false
        }
        state.registryDigest = found
        if hasMoved { state.source = .registry }
        return hasMoved || comparison == .same
    }

    /// A lost note is written by the next lookup.
    private func send(_ note: ImageCalls.TagNote, to node: ObjectID) async {
        do throws(SwarmError) {
            guard await node != api.node.driver.nodeID ?? "" else { return try await note.apply(to: tags) }
            _ = try await api.node.nodeCalls
                .call(ImageCalls.tagNote, on: node, note, timeout: ImageDirectory.thoroughTimeout).get()
        } catch {
            api.node.context.logger.warning(
                "failed to record the lookup of a tag", metadata: ["image": "\(note.tag)", "error": "\(error)"])
        }
    }

    /// For a limited caller, an image that was built for another stack or has its name is absent.
    private func isVisible(_ image: TagReport.Image, as tag: ImageReference, to caller: Principal) async -> Bool {
        guard let stacks = caller.stacks else { return true }
        let (store, name): (ObjectStore, String) = (await api.snapshot(), tag.familiar)
        return stacks.contains { stack in
            let rule: ImageRule = ImageOwnership(stack: stack, in: store).rule(for: [name])
            guard image.isBuilt else { return rule.foreign.isEmpty || !rule.granted.isEmpty }
            return (try? rule.check(name, labels: image.configuration.labels, source: .localName)) != nil
        }
    }

    /// The digests to which the caller's services have pinned the tag.
    private static func digests(of tag: ImageReference, for caller: Principal, in store: ObjectStore) -> [String] {
        let end: String = ":\(tag.effectiveTag ?? ImageReference.defaultTag)"
        var digests: Set<String> = []
        store.services.forEach { service in
            guard let image = service.spec.taskTemplate.containerSpec?.image,
                image.utf8.prefix(while: { $0 != UInt8(ascii: "@") }).reversed().starts(with: end.utf8.reversed()),
                var reference = ImageReference(image), let digest = reference.digest.take(),
                reference.canonical == tag.canonical,
                caller.stacks == nil || caller.covers(stack: service.spec.labels?[StackLabel.namespace])
            else { return }
            digests.insert(digest)
        }
        return Array(digests.sorted().prefix(maximumDigests))
    }
}
