import APITypes
import DockerAPI
import EngineHTTP
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel

/// Lets a manager prune any node, or remove a volume there. The node does the work with Docker's own routes.
@NodeLoop
final class CleanupRoutes: DaemonFeature {
    /// Volumes are not pruned, because an unused one may hold the only copy of its data.
    private enum Kind: String, Codable, Sendable { case containers, images, build }

    private enum Cleanup: Codable, Sendable {
        case prune(kind: Kind)
        case removeVolume(name: String)

        var head: HTTPRequestHead {
            switch self {
            case .prune(let kind):
                let filters: String = #"{"dangling":["false"]}"#.percentEncoded(keeping: "")
                let query: String = kind == .images ? "?filters=" + filters : ""
                return HTTPRequestHead(version: .http1_1, method: .POST, uri: "/\(kind.rawValue)/prune" + query)
            case .removeVolume(let name):
                let path: String = "/volumes/" + name.percentEncoded(keeping: "")
                return HTTPRequestHead(version: .http1_1, method: .DELETE, uri: path)
            }
        }
    }

    /// The response is the number of bytes that a prune has freed.
    private nonisolated static let call = NodeCall<AnyManager, Cleanup, Int64>(
        "nodes.cleanup", isSlow: true, request: .json, response: .json)
    private nonisolated static let timeout: Duration = .seconds(300)

    private var local: Router?
    private weak var usage: DiskUsageRoute?

    init(_ node: NodeParts) {}

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { [self] cleanup, _ throws(SwarmError) in try await run(cleanup) }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        local = router.keeping { $0.pattern.hasSuffix("/prune") || $0.pattern == "/volumes/{name}" }
        // The manager records the request, with its caller.
        local?.auditor = nil
        usage = api.node.feature(DiskUsageRoute.self)
        router.on(.POST, "/swarmd/nodes/{id}/prune", access: .operator) { request in
            guard let kind = Kind(rawValue: request.value("kind") ?? "") else {
                throw SwarmError(.invalidArgument, "cannot prune: kind must be containers, images or build")
            }
            let bytes: Int64 = try await Self.send(.prune(kind: kind), to: request.capture("id"), request, api)
            return try .report(["SpaceReclaimed": bytes])
        }
        router.on(.DELETE, "/swarmd/volumes/{name}", access: .operator) { request in
            guard let node = request.value("node"), !node.isEmpty else {
                throw SwarmError(.invalidArgument, "cannot remove the volume: name its node with the parameter node")
            }
            _ = try await Self.send(.removeVolume(name: request.capture("name")), to: node, request, api)
            return Response(.noContent)
        }
    }

    private nonisolated static func send(
        _ cleanup: Cleanup, to name: String, _ request: Request, _ api: NodeAPI
    ) async throws -> Int64 {
        let scope = VolumeScope(request.principal, try await api.read())
        let node: ObjectID = try scope.node(name)
        switch await api.node.nodeCalls.call(call, on: node, cleanup, timeout: timeout) {
        case .success(let bytes): return bytes
        case .failure(let error): throw SwarmError(error.code, "node \(scope.hostname(node)): \(error.message)")
        }
    }

    private func run(_ cleanup: Cleanup) async throws(SwarmError) -> Int64 {
        guard let local else { throw SwarmError(.unavailable, "swarmd is starting: try again") }
        defer { usage?.discardMeasurement() }
        return try await Self.perform(cleanup, local)
    }

    @concurrent
    private nonisolated static func perform(_ cleanup: Cleanup, _ api: Router) async throws(SwarmError) -> Int64 {
        let response: Response = await api.respond(to: cleanup.head, body: RequestBody { nil }, from: .daemon)
        var answer: JSONValue?
        if case .bytes(let body) = response.body { answer = try? JSONValue(parsing: Array(body.readableBytesView)) }
        guard response.status.code >= 300 else { return answer?["SpaceReclaimed"]?.integer ?? 0 }
        let codes: [UInt: SwarmError.Code] = [400: .invalidArgument, 404: .notFound, 409: .conflict]
        throw SwarmError(
            codes[response.status.code] ?? .unknown, answer?["message"]?.text ?? "status \(response.status.code)")
    }
}
