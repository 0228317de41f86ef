import APITypes
import Admission
import ContainerdRuntime
import DockerAPI
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel

/// `POST /swarmd/mounts/sources`: where the swarm has data for a project's relative mounts.
struct SourceRoute: Sendable {
    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.POST, "/swarmd/mounts/sources", access: .deployer, stacks: .filtered) { request in
            let query: SourceQuery = try await request.decode(SourceQuery.self)
            guard [query.paths, query.volumes, query.images].allSatisfy({ $0.count <= SourceQuery.maximumCount }) else {
                throw SwarmError(.invalidArgument, "ask for at most \(SourceQuery.maximumCount) mounts at a time")
            }
            return try .report(await report(query, VolumeScope(request.principal, api.read())))
        }
    }

    private func report(_ query: SourceQuery, _ scope: VolumeScope) async -> SourceReport {
        var report = SourceReport()
        guard scope.principal.covers(stack: query.stack) else { return report }
        let mayBind: Bool =
            PolicySet(scope.store).policy(of: query.stack)
            .mode(of: .hostPath, isCallerLimited: scope.principal.stacks != nil) != .enforce
        let paths: Set<String> = mayBind ? Set(query.paths) : []
        for record in scope.store.volumes.folders.all {
            for home in record.homes {
                report.written += home.mounts.compactMap(\.source)
                    .filter { record.stack == query.stack || paths.contains($0) }
                    .map { SourceReport.Place(path: $0, node: home.node) }
            }
        }
        report.volumes = query.volumes.filter { name in
            scope.store.volumes[name].map { $0.hasData && scope.principal.covers(stack: $0.stack) } == true
        }
        report.ownNode = await api.node.driver.nodeID
        for image in query.images {
            report.imageVolumes[image] = await MountRoutes(api: api).imageVolumes(of: image)
        }
        if !paths.isEmpty { await askNodes(for: paths.sorted(), scope, &report) }
        return report
    }

    private func askNodes(for paths: [String], _ scope: VolumeScope, _ report: inout SourceReport) async {
        let timeout: Duration = NodeInventories.standardTimeout
        let answers = await api.node.nodeCalls.callAll(
            VolumeCalls.filledPaths, on: scope.liveNodes, timeout: timeout, totalTimeout: timeout * 2
        ) { _ in paths }
        for node in scope.store.nodes.sorted {
            guard case .success(let found) = answers[node.id] else {
                report.silent.append(node.displayName)
                continue
            }
            report.present += found.map { filled in
                var place = SourceReport.Place(path: filled.path, node: node.id)
                (place.isShared, place.sizeBytes, place.modified) = (filled.isShared, filled.sizeBytes, filled.modified)
                return place
            }
        }
    }
}
