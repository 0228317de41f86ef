import APITypes
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import HostSystem
import NIOCore
import NIOHTTP1
import SwarmCore
import SwarmModel

/// `GET /swarmd/nodes/ID/disk-usage`: what `system df` shows on that node, and the size of its disks.
@NodeLoop
final class DiskUsageRoute: DaemonFeature {
    private struct Usage: Codable, Sendable {
        var measuredAt: Timestamp
        var disks: [JSONValue]
        var kinds: [DiskUsageTotal]

        enum CodingKeys: String, CodingKey {
            case measuredAt = "MeasuredAt", disks = "Disks", kinds = "Kinds"
        }
    }

    private nonisolated static let call = NodeCall<AnyManager, Bool, Usage>(
        "nodes.disk-usage", isSlow: true, request: .json, response: .json)
    /// A measurement walks every volume, so all callers share it for this long.
    private static let lifetime: Duration = .seconds(30)

    private let context: NodeContext
    private var directories: [String] = []
    private var local: Router?
    private var measurement: Task<Usage?, Never>?
    private var finishedAt: Instant?

    init(_ node: NodeParts) { context = node.context }

    func start(on host: DaemonHost) async {
        let (data, images): (String, String) = (context.configuration.dataDirectory, host.runtime.imageDirectory)
        directories = [data, images, data + "/volumes"]
    }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { [self] _, _ throws(SwarmError) in
            guard let usage = await current() else {
                throw SwarmError(.unavailable, "the measurement failed: run `swarmctl system df` on the node")
            }
            return usage
        }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        local = router.keeping { $0.pattern == "/system/df" }
        router.on(.GET, "/swarmd/nodes/{id}/disk-usage", access: .viewer) { request in
            let scope = VolumeScope(request.principal, try await api.read())
            let node: ObjectID = try scope.node(request.capture("id"))
            switch await api.node.nodeCalls.call(Self.call, on: node, true, timeout: .seconds(25)) {
            case .success(let usage): return try .report(usage)
            case .failure(let error):
                throw SwarmError(
                    .unavailable, "node \(scope.hostname(node)) did not report its disk use: \(error.message)")
            }
        }
    }

    func discardMeasurement() { (measurement, finishedAt) = (nil, nil) }

    private func current() async -> Usage? {
        guard let local else { return nil }
        if let finishedAt, context.clock.now() - finishedAt > Self.lifetime {
            (measurement, self.finishedAt) = (nil, nil)
        }
        if measurement == nil {
            measurement = Task {
                defer { finishedAt = context.clock.now() }
                return await Self.measure(local, directories, at: context.clock.timestamp())
            }
        }
        return await measurement?.value
    }

    @concurrent
    private nonisolated static func measure(_ api: Router, _ directories: [String], at time: Timestamp) async -> Usage?
    {
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "/system/df")
        let response: Response = await api.respond(to: head, body: RequestBody { nil }, from: .daemon)
        guard response.status == .ok, case .bytes(let body) = response.body,
            let answer = try? JSONValue(parsing: Array(body.readableBytesView))
        else { return nil }
        var devices: Set<UInt64> = []
        let disks: [JSONValue] = directories.compactMap { path -> JSONValue? in
            guard let space = FreeSpace(at: path), devices.insert(space.device).inserted else { return .none }
            return [
                "Path": .string(path), "TotalBytes": .integer(space.used.bytes + space.free.bytes),
                "FreeBytes": .integer(space.free.bytes),
            ]
        }
        return Usage(measuredAt: time, disks: disks, kinds: DiskUsageTotal.all(in: answer))
    }
}
