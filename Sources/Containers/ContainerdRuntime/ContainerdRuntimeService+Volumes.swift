import FoundationEssentials
import Glibc
import HostSystem
import Logging
import Ports
import SwarmCore
import SwarmModel

/// Volumes of this node: directories, made on first use, that may be mounts of something else.
extension ContainerdRuntimeService {
    /// `owner` is nil for a named volume.
    func volumeMount(
        _ name: String, unnamedOf owner: SlotLabels?, _ mount: Mount, _ request: ContainerRequest,
        _ contents: MountContents
    ) async throws(SwarmError) -> ResolvedMount {
        let target = mount.mountPoint
        let access = try ReadOnlyMount.options(for: mount)
        let isAnonymous = owner != nil
        var labels = owner?.labels(at: target) ?? mount.volumeOptions?.labels ?? [:]
        if isAnonymous { labels[VolumeRecord.anonymousLabel] = "" }
        let driver = mount.volumeOptions?.driverConfig ?? request.host.volumeDriver.map { Driver(name: $0) }
        var plugin = try await plugin(for: name, driver, isNew: isAnonymous)
        if let rule = request.volumeRule, !isAnonymous, rule.covers(name) {
            let check = VolumeRuleCheck(name: name, rule: rule, requested: driver)
            if let plugin { try check.check(plugin: plugin) }
            if let known = localVolumes.info(name) {
                try check.check(labels: known.labels, options: known.options, isMount: localVolumes.isMount(name))
            }
            labels = check.labels(labels)
        }
        var isNew = false
        let volume: VolumePreparation
        if let asked = plugin {
            let info = try await pluginVolumes.create(name, driver: asked, options: driver?.options, labels: labels)
            plugin = info.driver
            let path = try await pluginVolumes.mount(name, for: request.id)
            volume = VolumePreparation(name: name, path: path, isFromPlugin: true, logger: logger)
        } else {
            let options = try LocalVolumeOptions(driver?.options ?? [:], volume: name)
            isNew = !localVolumes.exists(name)
            let record = VolumeRecord(labels: labels, options: driver?.options ?? [:])
            if isNew { try localVolumes.make(name, record, options) }
            volume = try localVolumes.preparation(of: name)
        }
        let data = volume.path
        // A subpath cannot exist in a new plain volume before that is seeded.
        let isBare = isNew && volume.options == nil
        let project =
            mount.isProjectVolume
            ? ProjectVolume(mount: mount, archive: contents.archives[target], user: contents.user) : nil
        let usesImage = project != nil || mount.volumeOptions?.noCopy != true
        let seed = usesImage ? try seed(at: target, lower: contents.lower) : nil
        let place = try await prepare(volume) { () throws(SwarmError) -> String in
            try volume.mount()
            if let seed, let project {
                try project.prepare(volume, image: seed)
            } else if let seed {
                try volume.seed(isBare ? data : Self.subpath(mount, of: data), from: seed)
            }
            return try Self.subpath(mount, of: data)
        }
        var description = ContainerMount(
            type: "volume", name: name, source: data, destination: target, isWritable: access.isEmpty)
        if place != data { description.part = place }
        description.driver = plugin
        return ResolvedMount(
            specification: .init(
                destination: target, type: "bind", source: place, options: ["rbind"] + access),
            description: description)
    }

    /// Fills the subdirectories that stand for an image's volumes. See ``MountPlan/subdirectories(among:of:claimed:)``.
    func seed(
        _ subdirectories: [String: String], in mounts: [ResolvedMount], lower: [String]
    ) async throws(SwarmError) {
        for (path, parent) in subdirectories.sorted(by: { $0.key < $1.key }) {
            guard let mount = mounts.compactMap(\.description).first(where: { $0.destination == parent }) else {
                continue
            }
            let name = mount.name.isEmpty ? mount.source : mount.name
            let volume = VolumePreparation(name: name, path: mount.part ?? mount.source, logger: logger)
            let seed = try seed(at: path, lower: lower)
            try await prepare(volume) { () throws(SwarmError) in try volume.seedSubdirectory(from: seed, in: parent) }
        }
    }

    /// Runs `body` off this actor, for one container of the volume at a time.
    private nonisolated func prepare<Value: Sendable>(
        _ volume: VolumePreparation, _ body: @escaping @Sendable () throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await volumeTurns.pass(volume.name) { () throws(SwarmError) -> Value in try await BlockingWork.run(body) }
    }

    private func seed(at target: String, lower: [String]) throws(SwarmError) -> VolumePreparation.Seed {
        let trees = configuration.runDirectory + "/trees"
        try Directory.make(trees)
        return VolumePreparation.Seed(
            layers: lower, overlayOptions: shortened("index=off,lowerdir=" + lower.joined(separator: ":")),
            mountPoint: "\(trees)/seed-\(UInt64.random(in: 0 ... .max))", target: target)
    }

    /// What a container has of a volume, looked at again: another one may have put a link in its place since.
    static func source(of mount: ContainerMount) throws(SwarmError) -> String {
        guard let part = mount.part else { return mount.source }
        guard Posix.realPath(part) == part else {
            throw SwarmError(.invalidArgument, "cannot access path \(part): it was removed or replaced")
        }
        return part
    }

    /// The part of a volume that `volume-subpath` names; it must be there, and no link may lead out of the volume.
    private static func subpath(_ mount: Mount, of data: String) throws(SwarmError) -> String {
        guard let part = mount.volumeOptions?.subpath, !part.isEmpty else { return data }
        guard !part.hasPrefix("/"), !part.split(separator: "/").contains("..") else {
            throw SwarmError(
                .invalidArgument,
                "invalid mount config for type \"volume\": subpath must be a relative path within the volume")
        }
        // runc follows links again when it mounts: what is resolved here has none left.
        guard let root = Posix.realPath(data), let place = Posix.realPath(data + "/" + part) else {
            throw SwarmError(.invalidArgument, "cannot access path \(data)/\(part): no such file or directory")
        }
        guard place == root || place.hasPrefix(root + "/") else {
            throw SwarmError(.invalidArgument, "path \(part) escapes from the volume")
        }
        return place
    }

    /// The plugin that provides a volume, or nil for a local one. An existing volume keeps its driver.
    func plugin(for name: String, _ driver: Driver?, isNew: Bool) async throws(SwarmError) -> String? {
        try LocalVolumes.checkName(name)
        let asked = driver?.name ?? ""
        if localVolumes.exists(name) {
            guard asked.isEmpty || asked == "local" else { throw PluginVolumes.conflict(name, driver: "local") }
            return nil
        }
        let known = await pluginVolumes.driver(of: name)
        if let known, asked == "local" { throw PluginVolumes.conflict(name, driver: known) }
        guard asked.isEmpty else { return asked == "local" ? nil : asked }
        // Options without a driver are the local driver's.
        guard known == nil, !isNew, driver?.options?.isEmpty != false else { return known }
        return await pluginVolumes.find(name)?.driver
    }

    // MARK: Volumes that are mounts

    /// A volume that is a mount of something else is one again, after a reboot or its last user's end.
    func remountVolume(_ mount: ContainerMount, for id: String) async throws(SwarmError) {
        if let driver = mount.driver {
            let path = try await pluginVolumes.mount(mount.name, for: id)
            guard path != mount.source else { return }
            throw SwarmError(
                .failedPrecondition,
                "plugin \(driver) has moved volume \(mount.name) from \(mount.source) to \(path): "
                    + "create the container again")
        }
        let volume = try localVolumes.preparation(of: mount.name)
        guard volume.options != nil else { return }
        try await prepare(volume) { () throws(SwarmError) in try volume.mount() }
    }

    /// Unmounts those of a container's volumes that no other container has.
    func releaseVolumes(_ names: [String], of id: String) {
        if !names.isEmpty { unmountPluginVolumes() }
        let mounted = names.filter(localVolumes.isMount)
        guard !mounted.isEmpty else { return }
        let others = table.volumes(besidesThoseOf: id)
        for name in mounted where !others.contains(name) { localVolumes.unmount(name) }
    }

    /// Does not wait for the plugins. A stopped container gives its volumes up, so that another node can attach them.
    func unmountPluginVolumes() {
        Task { await pluginVolumes.unmountUnused { await self.needsVolumes($0) } }
    }

    private func needsVolumes(_ id: String) -> Bool { !isAdopted || table[id].needsMountedVolumes }

    /// Removes volumes, such as the anonymous ones of a container that goes, unless another container has them; but
    /// nothing through a mount.
    func removeVolumes(_ names: [String], of id: String = "") {
        let others = names.isEmpty ? [] : table.volumes(besidesThoseOf: id)
        for name in names where !others.contains(name) && !localVolumes.exists(name) {
            Task {
                guard let driver = await pluginVolumes.driver(of: name) else { return }
                // If this fails, the volume stays in the list and can be removed by hand.
                try? await pluginVolumes.remove(name, driver: driver, force: false)
            }
        }
        for name in names where !others.contains(name) { localVolumes.remove(name) }
    }
}
