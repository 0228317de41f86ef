import ContainerdRuntime
import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Lets a forced update move a service from a loaded image to the one that has since been loaded under its tag.
struct ForcedUpdate: Sendable {
    let api: NodeAPI

    /// The request with the new digest, and a line for the client. Nil if the request stays as it is.
    func repinning(
        _ request: ControlRequest, for caller: Principal
    ) async -> (request: ControlRequest, notice: String)? {
        guard case .updateService(let id, let version, var spec, let options) = request, !options.rollback,
            options.revision == nil, let service = await api.snapshot().services[id],
            spec.taskTemplate.forceUpdate ?? 0 > service.spec.taskTemplate.forceUpdate ?? 0,
            let present = service.spec.taskTemplate.containerSpec?.image,
            spec.taskTemplate.containerSpec?.image == present,
            // A digest in a stack file is the user's choice.
            spec.labels?[StackLabel.image].flatMap({ ImageReference($0)?.digest }) == nil,
            var tag = ImageReference(present), tag.tag != nil, let digest = tag.digest.take(),
            let tags = await api.localTags
        else { return nil }
        let resolver: TagResolver = TagResolver(api: api, tags: tags)
        let survey: TagSurvey = await resolver.survey(tag, for: caller)
        guard survey.isLoaded(digest), let choice = survey.choice, choice.owner != nil, !choice.image.isBuilt,
            choice.image.digest != digest
        else { return nil }
        let image: String = "\(tag.familiar)@\(choice.image.digest)"
        let login: String? = LoginScope.login(options.registryAuth ?? service.registryAuth, for: spec)
        guard !Self.hasLeft(image, after: choice.state.since, service),
            await resolver.resolve(tag, in: survey, login: login, for: caller) != nil
        else { return nil }
        spec.taskTemplate.containerSpec?.image = image
        let notice: String = "service \(spec.name) gets the image that was last loaded under its tag: \(image)"
        return (.updateService(id: id, version: version, spec, options), notice)
    }

    /// A restart must not undo a rollback.
    private static func hasLeft(_ image: String, after time: Timestamp, _ service: Service) -> Bool {
        let revisions: [ServiceRevision] = (try? RevisionLog(of: service).revisions(of: service)) ?? []
        return zip(revisions, revisions.dropFirst()).contains { earlier, later in
            earlier.spec.taskTemplate.containerSpec?.image == image && later.createdAt.map { $0 > time } != false
        }
    }
}
