import APITypes
import EngineHTTP
import FoundationEssentials
import NIOCore
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import VolumeEngines

/// `/swarmd/backup-targets`. No response and no error holds a target's secrets.
struct BackupTargetRoutes: Sendable {
    private static let path: String = "/swarmd/backup-targets"
    private static let maximumBodyBytes: Int = 512 << 10
    private static let maximumTargets: Int = 100

    let api: NodeAPI

    func add(to router: inout Router) {
        router.on(.GET, Self.path, access: .viewer, stacks: .shared) { _ in
            let targets: [BackupTargetSummary] = try await api.read().resources(ofKind: BackupTarget.kind).map {
                let address: String = try $0.spec.payload(as: BackupTarget.self).shownAddress
                return BackupTargetSummary(name: $0.spec.name, address: address, createdAt: $0.createdAt)
            }
            return try .report(targets.sorted { $0.name < $1.name })
        }
        router.on(.GET, Self.path + "/{name}", access: .viewer, stacks: .filtered) { request in
            let scope = VolumeScope(request.principal, try await api.read())
            let name: String = try scope.store.backupTargetResource(named: request.capture("name")).spec.name
            let all: [ResticSnapshot] = try await SnapshotFinder(api).everything(at: name, scope)
            return try .report(Self.contents(all, swarm: scope.store.cluster?.snapshotHost))
        }
        router.on(.POST, Self.path, access: .admin) { request in
            let data = Data(try await request.body.collect(upTo: Self.maximumBodyBytes).readableBytesView)
            // The decoder's own errors may quote the body.
            guard let body = try? JSONDecoder().decode(BackupTargetRequest.self, from: data) else {
                throw SwarmError(
                    .invalidArgument, "invalid request: send a JSON object with Name, Address and Password")
            }
            return try .report(await add(body, as: request.principal), .created)
        }
        router.on(.DELETE, Self.path + "/{name}", access: .admin) { request in
            let store: ObjectStore = try await api.read()
            let resource: CustomResource = try store.backupTargetResource(named: request.capture("name"))
            if !["1", "true"].contains(request.value("force")) { try Self.requireUnused(resource.spec.name, store) }
            _ = try await api.submit(
                .resource(.remove(kind: BackupTarget.kind, id: resource.id)), as: request.principal)
            return Response(.noContent)
        }
    }

    private static func contents(_ snapshots: [ResticSnapshot], swarm: String?) -> [BackupTargetContent] {
        let groups: [[String]: [ResticSnapshot]] = Dictionary(grouping: snapshots) {
            [$0.host, $0.stack ?? "", $0.volume ?? ""]
        }
        return groups.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { _, own in
            guard let first = own.first, let last = own.last else { return nil }
            var content = BackupTargetContent(
                swarm: last.host, oldest: first.time, latest: .init(id: last.id, time: last.time, mode: last.mode ?? "")
            )
            (content.volume, content.stack, content.count) = (last.volume, last.stack, own.count)
            (content.isThisSwarm, content.latest.bytes) = (last.host == swarm, last.bytes)
            return content
        }
    }

    /// Everything that could refuse the target is checked before a repository is created.
    private func add(_ body: BackupTargetRequest, as principal: Principal) async throws(SwarmError) -> BackupTargetAdded
    {
        var target = BackupTarget(address: body.address, password: body.password)
        (target.environment, target.caCertificates) = (body.environment ?? [:], body.caCertificates)
        (target.sshKey, target.knownHosts) = (body.sshKey, body.knownHosts)
        let spec = try CustomResourceSpec(name: body.name, target)
        try spec.validate()
        let store: ObjectStore = try await api.read()
        let change: ResourceRequest = try Self.change(to: spec, target, replaces: body.replace == true, in: store)
        let repository: ResticRepository = try api.node.context.repository(body.name, target)
        var isNew: Bool = false
        if case .create = change { isNew = try await repository.openOrCreate() } else { try await repository.open() }
        _ = try await api.submit(.resource(change), as: principal)
        return BackupTargetAdded(createdRepository: isNew, warnings: Self.warnings(about: target))
    }

    static func change(
        to spec: CustomResourceSpec, _ target: BackupTarget, replaces: Bool, in store: ObjectStore
    ) throws(SwarmError) -> ResourceRequest {
        guard var old = store.resource(ofKind: BackupTarget.kind, named: spec.name) else {
            guard store.resources(ofKind: BackupTarget.kind).count < maximumTargets else {
                throw SwarmError(.invalidArgument, "a swarm can have \(maximumTargets) backup targets. Remove one")
            }
            return .create(spec)
        }
        guard replaces else {
            throw SwarmError(
                .conflict, "backup target \(old.spec.name) already exists. To change its credentials, use --replace")
        }
        let address: String = try old.spec.payload(as: BackupTarget.self).shownAddress
        guard address == target.shownAddress else {
            throw SwarmError(
                .invalidArgument,
                "backup target \(old.spec.name) is at \(address), and --replace cannot move it. Add another target")
        }
        try old.spec.setPayload(target)
        return .update(id: old.id, version: old.version.index, old.spec)
    }

    private static func warnings(about target: BackupTarget) -> [String] {
        var warnings: [String] = []
        if target.isDirectory {
            warnings.append(
                "\(target.shownAddress) must be the same storage on every node, such as an NFS mount. Backups fail on "
                    + "a node that does not have the repository there, and a node's own disk is lost with the node")
        }
        if target.scheme == "s3", target.environment["AWS_SESSION_TOKEN"] != nil {
            warnings.append("backups will fail when AWS_SESSION_TOKEN expires. Use a permanent key")
        }
        return warnings
    }

    private static func requireUnused(_ name: String, _ store: ObjectStore) throws(SwarmError) {
        let users: [String] = store.services.sorted
            .filter { $0.spec.options.backupTarget?.lowercased() == name.lowercased() }.map(\.spec.name).sorted()
        guard !users.isEmpty else { return }
        throw SwarmError(
            .conflict,
            "backup target \(name) is in use by \(users.prefix(10).joined(separator: ", "))"
                + (users.count > 10 ? " and others" : "") + ". Change their backup.target, or use --force")
    }
}

extension ObjectStore {
    func backupTargetResource(named name: String) throws(SwarmError) -> CustomResource {
        guard let resource = resource(ofKind: BackupTarget.kind, named: name) else {
            throw SwarmError(
                .notFound, "backup target \(name) not found. 'swarmctl volume target ls' lists the targets")
        }
        return resource
    }
}
