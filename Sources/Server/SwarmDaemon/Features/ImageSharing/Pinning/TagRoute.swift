import ContainerdRuntime
import DockerAPI
import EngineHTTP
import Execution
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel

/// Answers `GET /distribution/NAME/json` for the tags that were made on managers, so that every client pins them.
struct TagRoute: Sendable {
    let api: NodeAPI

    func add(to router: inout Router) {
        router.wrap(where: { $0.pattern == "/distribution/{name...}/json" }) { registry in
            { request in
                if let response = await answer(request) { return response }
                return try await registry(request)
            }
        }
    }

    private func answer(_ request: Request) async -> Response? {
        let name: String = request.capture("name")
        guard ImageKey(name)?.isTag == true, let tag = ImageReference(name), let tags = await api.localTags else {
            return nil
        }
        let resolver: TagResolver = TagResolver(api: api, tags: tags)
        let login: String? = request.head.headers.first(name: "x-registry-auth").flatMap { $0.isEmpty ? nil : $0 }
        let survey: TagSurvey = await resolver.survey(tag, for: request.principal)
        guard let found = await resolver.resolve(tag, in: survey, login: login, for: request.principal) else {
            return nil
        }
        let image: TagReport.Image = found.image
        var body: JSONValue = DistributionAnswer.body(
            DistributionInfo(
                mediaType: image.mediaType, digest: image.digest, sizeBytes: image.size,
                platforms: [Platform(architecture: image.architecture, os: image.os)]))
        if image.isShared { body["IsShared"] = true }
        if found.invitesLogin { body["InvitesLogin"] = true }
        return .json(.ok, body.compact)
    }
}
