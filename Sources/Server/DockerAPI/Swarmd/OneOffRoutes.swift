import EngineHTTP
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// The routes of `service run`. A deployer may use them, because it could run the same command as a job.
struct OneOffRoutes: Sendable {
    let node: any ControlPlane

    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/services/{id}/run", access: .deployer, stacks: .filtered) { try await create($0) }
        router.on(.POST, "/swarmd/containers/{id}/run", access: .deployer, stacks: .filtered) { try await attach($0) }
        router.on(.POST, "/swarmd/containers/{id}/resize", access: .deployer, stacks: .filtered) { request in
            let size = try EngineRoutes.consoleSize(request)
            try await node.runtime.resize(try await container(request).id, width: size.width, height: size.height)
            return Response(.ok)
        }
    }

    private func create(_ request: Request) async throws -> Response {
        let store: ObjectStore = try await node.read()
        let service: Service = try Visibility(request.principal, store).service(request.capture("id"))
        var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        let job: OneOffJob = try OneOffJob(
            try await request.decode(OneOffCommand.self), of: service, id: Identifier.random(using: &generator),
            in: store)
        let creation: ControlRequest = .createService(job.spec, registryAuth: service.registryAuth)
        guard case .created(let id, let warnings) = try await node.submit(creation, as: request.principal) else {
            return Response(.internalServerError)
        }
        let answer: JSONValue = [
            "ID": .string(id), "Name": .string(job.spec.name), "Warnings": .strings(job.warnings + warnings),
        ]
        return try EngineRoutes.json(answer, .created)
    }

    /// The output is always in frames. An empty frame of stream 0 follows it, so that a client can tell a cut.
    private func attach(_ request: Request) async throws -> Response {
        let info: ContainerInfo = try await container(request)
        guard info.state == .created else {
            throw SwarmError(.conflict, "the command has started already: read its output with `service logs`")
        }
        var headers: HTTPHeaders = ExecFraming.headers(request, isTTY: false)
        headers.add(contentsOf: [("Connection", "Upgrade"), ("Upgrade", "tcp")])
        return Response(
            .custom(code: 101, reasonPhrase: "UPGRADED"), headers: headers,
            body: .hijack { [runtime = node.runtime] raw in
                let streams: any ProcessStreams = try await runtime.attach(info.id, input: true)
                defer { streams.detach() }
                let relay: StreamRelay = StreamRelay(
                    streams: streams, takesInput: true, wanted: (true, true), isTTY: false, detachKeys: [])
                _ = try await relay.run(raw)
                // A daemon that shuts down ends the output too.
                if try await runtime.inspect(info.id).state != .created { _ = try await streams.wait() }
                try await raw.output.write(ExecFraming.frame(.stdin, [], isTTY: false))
            })
    }

    private func container(_ request: Request) async throws -> ContainerInfo {
        let info: ContainerInfo = try await EngineRoutes(node: node).findToEnter(request)
        guard info.labels[OneOffCommand.containerLabel] != nil, info.request?.standalone == nil else {
            throw SwarmError(.invalidArgument, "container \(info.name) runs no one-off command: use exec or attach")
        }
        return info
    }
}
