import APITypes
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel

/// `POST /swarmd/volume-comparison`: asks every node which of these volumes it has with other options or labels.
@NodeLoop
final class VolumeComparisonRoute: DaemonFeature {
    private struct Query: Codable, Sendable {
        var volumes: [VolumeDefinition]
        /// Nil for a caller that may see the volumes of all stacks.
        var stacks: [String]?
    }

    /// The response has the differing keys by the volume's name.
    private nonisolated static let call = NodeCall<AnyManager, Query, [String: [String]]>(
        "nodes.volumes.compare", isSlow: true, request: .json(maximumBytes: 2 << 20),
        response: .json)
    private nonisolated static let maximumBodyBytes: Int = 1 << 20
    /// A deployment waits for the answer.
    private nonisolated static let timeout: Duration = .seconds(1)

    private var volumes: (any VolumeStore)?

    init(_ node: NodeParts) {}

    func start(on host: DaemonHost) async { volumes = host.api.volumes }

    func addCalls(to calls: ClusterCallServer) {
        calls.on(Self.call) { [self] query, _ throws(SwarmError) in await compare(query) }
    }

    func addRoutes(to router: inout Router, _ api: NodeAPI) {
        router.on(.POST, "/swarmd/volume-comparison", access: .deployer, stacks: .filtered) { request in
            let data: Data = Data(try await request.body.collect(upTo: Self.maximumBodyBytes).readableBytesView)
            guard let body = try? JSONDecoder().decode(VolumeComparison.Request.self, from: data),
                body.volumes.count <= VolumeComparison.maximumVolumes
            else {
                throw SwarmError(
                    .invalidArgument, "send a JSON object with at most \(VolumeComparison.maximumVolumes) Volumes")
            }
            let scope: VolumeScope = VolumeScope(request.principal, try await api.read())
            let query: Query = Query(volumes: body.volumes, stacks: request.principal.stacks)
            let answers: [ObjectID: [String: [String]]] = await api.node.nodeCalls.callAll(
                Self.call, on: scope.liveNodes, timeout: Self.timeout, totalTimeout: Self.timeout * 2
            ) { _ in query }.compactMapValues { try? $0.get() }
            var comparison: VolumeComparison = VolumeComparison()
            comparison.isComplete = answers.count == scope.store.nodes.count
            for (node, found) in answers {
                comparison.differences += found.map { .init(name: $0.key, node: scope.hostname(node), keys: $0.value) }
            }
            comparison.differences.sort { ($0.name, $0.node) < ($1.name, $1.node) }
            return try .report(comparison)
        }
    }

    private func compare(_ query: Query) async -> [String: [String]] {
        var found: [String: [String]] = [:]
        for wanted in query.volumes {
            guard let volume = try? await volumes?.volume(wanted.name),
                query.stacks?.contains(volume.labels[StackLabel.namespace] ?? "") ?? true
            else { continue }
            var existing: VolumeDefinition = VolumeDefinition(
                name: volume.name, driver: volume.driver, options: volume.options, labels: volume.labels)
            // A plugin does not tell what its volume was created with.
            if existing.driver != "local", existing.driver == wanted.driver, volume.labels.isEmpty { existing = wanted }
            let keys: [String] = wanted.differences(from: existing)
            if !keys.isEmpty { found[wanted.name] = Set(keys).union(found[wanted.name] ?? []).sorted() }
        }
        return found
    }
}
