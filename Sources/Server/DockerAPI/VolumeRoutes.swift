import APITypes
import EngineHTTP
import HostSystem
import NIOHTTP1
import Ports
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addVolumes(_ router: inout Router) {
        router.on(.GET, "/volumes", access: .viewer, stacks: .filtered) { request in
            let filters = try request.filters(["name", "driver", "label", "dangling"])
            let found = try await matching(filters, request).shown(to: request.principal)
            return try Self.json(
                ["Volumes": .array(found.map(Self.document)), "Warnings": .null] as JSONValue)
        }
        router.on(.GET, "/volumes/{name}", access: .viewer, stacks: .filtered) { request in
            let volume = try await local(to: request).volume(request.capture("name"))
            return try Self.json(Self.document(volume.shown(to: request.principal)))
        }
        router.on(.POST, "/volumes/create", access: .operator) { request in
            let body = try await request.decode(VolumeBody.self)
            let driver = Driver(name: body.Driver ?? "", options: body.DriverOpts)
            if let name = body.Name, !name.isEmpty {
                RequestNotes.note("volume", name: name, labels: body.Labels ?? [:])
            }
            if HostAccess.reachesHost(driver) {
                try request.requireHostAccess(to: "create a volume whose options can mount the node's files")
            }
            if let name = body.Name { try await node.admitVolume(name, driver: driver) }
            let volume = try await node.volumes.createVolume(body.Name, driver: driver, labels: body.Labels ?? [:])
            RequestNotes.note("volume", name: volume.name, labels: volume.labels)
            await publish("create", volume.name, driver: volume.driver)
            return try Self.json(Self.document(volume), .created)
        }
        router.on(.POST, "/volumes/prune", access: .operator) { try await pruneVolumes($0) }
        // Changes a cluster volume, of which there are none here.
        router.on(.PUT, "/volumes/{name}", access: .operator) { request in
            guard await node.localState().isManager else {
                throw SwarmError(
                    .unavailable, "volume update only valid for cluster volumes, but swarm is unavailable")
            }
            throw SwarmError(.notFound, "volume \(request.capture("name")) not found")
        }
        router.on(.DELETE, "/volumes/{name}", access: .operator) { request in
            let name = request.capture("name")
            let volume = try? await node.volumes.volume(name)
            RequestNotes.note("volume", name: name, labels: volume?.labels ?? [:])
            try await node.volumes.removeVolume(name, force: request.flag("force"))
            await publish("destroy", name, driver: volume?.driver ?? "local")
            return Response(.noContent)
        }
    }

    private func matching(_ filters: [String: [String]], _ request: Request) async throws -> [VolumeInfo] {
        var found: [VolumeInfo] = []
        let dangling = try QueryFilters.truth("dangling", in: filters)
        for volume in try await local(to: request).volumes() {
            guard NamePattern.fits(volume.name, filters["name"]),
                filters["driver"]?.contains(volume.driver) ?? true,
                Lookup.matches(volume.labels, filters["label"] ?? [])
            else { continue }
            if let dangling, dangling != (await node.volumes.volumeUsers(volume.name).isEmpty) { continue }
            found.append(volume)
        }
        return found
    }

    /// Without `all`, only volumes that nobody named, as of API 1.42.
    private func pruneVolumes(_ request: Request) async throws -> Response {
        var filters = try request.filters(["label", "label!", "all"])
        let isOld = request.version.map { $0 < APIVersion(1, 42) } ?? false
        let all = try QueryFilters.truth("all", in: filters) == true || isOld
        let kept = filters.removeValue(forKey: "label!") ?? []
        var bytes: Int64 = 0
        filters["all"] = nil
        if !all { filters["label", default: []].append("com.docker.volume.anonymous") }
        var removed: [String] = []
        // Other nodes may be using a plugin's volume.
        let local = try await matching(filters, request).filter { $0.driver == "local" }
        let named = local.filter { $0.labels["com.docker.volume.anonymous"] == nil }.map(\.name)
        // A service without a task here may still come back for its data.
        let needed = Set(try await node.volumesNamedByServices(among: named))
        for volume in local where !needed.contains(volume.name) && !volume.belongsToSlot {
            guard kept.isEmpty || !Lookup.matches(volume.labels, kept),
                await node.volumes.volumeUsers(volume.name).isEmpty
            else { continue }
            let held = await TreeSize.fileBytes(under: volume.mountpoint)
            // One that a container got meanwhile is used.
            guard (try? await node.volumes.removeVolume(volume.name, force: false)) != nil else { continue }
            await publish("destroy", volume.name, driver: volume.driver)
            removed.append(volume.name)
            bytes = bytes.saturatingAdd(held)
        }
        return try Self.json(
            [
                "VolumesDeleted": removed.isEmpty ? .null : .strings(removed), "SpaceReclaimed": .integer(bytes),
            ] as JSONValue)
    }

    private func publish(_ action: String, _ name: String, driver: String) async {
        await node.publish(
            SwarmEvent(
                type: "volume", action: action, actorID: name, attributes: ["driver": driver], scope: "local",
                time: node.now()))
    }

    private static func document(_ volume: VolumeInfo) -> JSONValue {
        [
            "CreatedAt": .time(volume.createdAt), "Driver": .string(volume.driver),
            "Labels": volume.labels.isEmpty ? .null : .labels(volume.labels),
            "Mountpoint": .string(volume.mountpoint), "Name": .string(volume.name),
            "Options": volume.options.isEmpty ? .null : .labels(volume.options), "Scope": .string(volume.scope),
        ]
    }
}
