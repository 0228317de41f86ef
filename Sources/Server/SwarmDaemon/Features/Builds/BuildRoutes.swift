import BuildKitAPI
import BuildPlanning
import DockerAPI
import EngineHTTP
import ImageBuilding
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Docker's classic `POST /build`, the same with secrets.
struct BuildRoutes: Sendable {
    let builder: Builder
    let sessions: Sessions
    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.POST, "/build", access: .build, stacks: .filtered) { try await build($0, hasSecrets: false) }
        router.on(.POST, "/swarmd/build", access: .build, stacks: .filtered) { try await build($0, hasSecrets: true) }
    }

    private func build(_ request: Request, hasSecrets: Bool) async throws -> Response {
        let query = BuildQuery(items: request.query)
        var build = try await AdmittedBuild(query, for: request.principal, api)
        let body = try await BuildBody(request.body, hasSecrets: hasSecrets)
        build.options.secrets = body.secrets
        guard build.options.builderImage == nil || body.secrets.values.isEmpty else {
            throw SwarmError(.invalidArgument, "cannot build: a builder image cannot use secrets. Write a Dockerfile")
        }
        let job = try await builder.accept(build.options, for: build.owner)
        if build.options.remote == nil { build.warnings += try await job.receive(body.context) }
        let logins = RegistryLoginTable(header: request.head.headers.first(name: "x-registry-config"))
        RequestNotes.current?.change { $0.reportsInBody = true }
        let isQuiet = query.isOn("q")
        // With version 2, libraries such as dockerode keep their logins in a session.
        let session = query.value("session").flatMap { sessions.inputs($0, of: request.principal) }
        return Response(
            .ok, headers: Response.jsonHeaders,
            body: .stream { [build] writer in
                do {
                    let image = try await build.run(job, on: builder, logins: logins, session: session) {
                        if !isQuiet { try await writer.write(ProgressMessage.output($0.text)) }
                    }
                    try await Self.announce(image, tags: build.tags, query, to: writer)
                } catch let error as SwarmError {
                    RequestNotes.current?.change { $0.hasFailed = true }
                    try await writer.write(ProgressMessage.failure(error.description))
                }
            })
    }

    /// docker-py finds the image by the line `Successfully built`. A quiet client prints all that it gets.
    private static func announce(
        _ image: BuiltImage, tags: [String], _ query: BuildQuery, to writer: BodyWriter
    ) async throws {
        let aux: JSONValue = ["ID": .string(image.id), "Digest": .string(image.digest)]
        let isBuildKit = query.value("version") == "2"
        try await writer.write(ProgressMessage.line(isBuildKit ? ["id": "moby.image.id", "aux": aux] : ["aux": aux]))
        let built = "Successfully built \(image.id.dropFirst("sha256:".count).prefix(12))"
        for line in query.isOn("q") ? [image.id] : [built] + tags.map({ "Successfully tagged \($0)" }) {
            try await writer.write(ProgressMessage.output(line + "\n"))
        }
    }
}
