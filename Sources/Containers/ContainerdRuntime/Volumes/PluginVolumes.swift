import FoundationEssentials
import Glibc
import Logging
import Ports
import SwarmCore
import SwarmModel

/// The volumes that plugins provide, and which containers have them mounted.
///
/// A mount is recorded before the plugin is asked for it and forgotten after the plugin has undone it. So a crash
/// never leaves a disk attached to this node without a record.
actor PluginVolumes {
    struct Record: Codable, Sendable {
        var driver: String
        var options: [String: String]
        var labels: [String: String]
        var createdAt: Timestamp
        /// The IDs of containers.
        var mounts: Set<String> = []
    }

    private struct MountKey: Hashable {
        var volume: String
        var containerID: String
    }

    /// After this many refusals to unmount, the plugin is assumed to have lost the mount, as it does in a reboot.
    private static let refusalsMax = 3

    let registry: PluginRegistry
    private let directory: String
    private let logger: Logger
    private let turns = Turnstile(limit: 1)
    private var records: [String: Record] = [:]
    /// The mounts that this process has made.
    private var paths: [MountKey: String] = [:]
    private var refusals: [MountKey: Int] = [:]
    private var unmounting: Set<MountKey> = []
    /// Stopped containers whose files are being copied.
    private var pins: [String: Int] = [:]

    init(directory: String, registry: PluginRegistry = PluginRegistry(), logger: Logger) {
        (self.directory, self.registry, self.logger) = (directory, registry, logger)
        for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
            let bytes = FileManager.default.contents(atPath: "\(directory)/\(name)/volume.json")
            records[name] = bytes.flatMap { try? JSONDecoder().decode(Record.self, from: $0) }
        }
    }

    // MARK: Volumes

    func driver(of name: String) -> String? { records[name]?.driver }

    /// What the plugins list, and the known volumes of plugins that do not answer.
    func list() async -> [VolumeInfo] {
        var found: [String: VolumeInfo] = [:]
        var answered: Set<String> = []
        for plugin in await registry.available() {
            guard let volumes = try? await plugin.list() else { continue }
            answered.insert(plugin.name)
            for volume in volumes {
                guard let name = volume.name, records[name]?.driver ?? plugin.name == plugin.name else { continue }
                found[name] = await describe(name, volume, of: plugin)
            }
        }
        for (name, record) in records where !answered.contains(record.driver) { found[name] = describe(name, record) }
        return Array(found.values)
    }

    /// Asks every plugin about a name that this node has not used: another node may have created the volume.
    func find(_ name: String) async -> VolumeInfo? {
        guard let record = records[name] else {
            for plugin in await registry.available() {
                if let volume = try? await plugin.get(name) { return await describe(name, volume, of: plugin) }
            }
            return nil
        }
        do {
            let plugin = try await registry.plugin(record.driver)
            guard let volume = try await plugin.get(name) else { return nil }
            return await describe(name, volume, of: plugin)
        } catch {
            return describe(name, record)
        }
    }

    /// Creates the volume unless the plugin has it already. Without `options`, the recorded ones are used.
    func create(
        _ name: String, driver: String, options: [String: String]?, labels: [String: String]
    ) async throws(SwarmError) -> VolumeInfo {
        try await inTurn(name) { this throws(SwarmError) in
            let known = this.records[name]
            if let known, known.driver != driver, known.driver + ":latest" != driver {
                throw Self.conflict(name, driver: known.driver)
            }
            let options = options ?? known?.options ?? [:]
            let (plugin, volume, isNew) = try await this.registry.withPlugin(driver) { plugin throws(SwarmError) in
                if let volume = try await plugin.get(name) { return (plugin, Optional(volume), false) }
                try await plugin.create(name, options: options)
                return (plugin, try? await plugin.get(name), true)
            }
            if known == nil || isNew {
                let now = Timestamp(nanoseconds: ImageService.wallClock())
                let record = Record(
                    driver: plugin.name, options: isNew ? options : [:], labels: labels, createdAt: now,
                    mounts: known?.mounts ?? [])
                try this.save(record, of: name)
            }
            return await this.describe(name, volume, of: plugin)
        }
    }

    /// With `force`, a volume whose plugin fails is forgotten on this node.
    func remove(_ name: String, driver: String, force: Bool) async throws(SwarmError) {
        try await inTurn(name) { this throws(SwarmError) in
            do throws(SwarmError) {
                let plugin = try await this.registry.plugin(driver)
                for id in this.records[name]?.mounts ?? [] { try? await plugin.unmount(name, id: id) }
                this.paths = this.paths.filter { $0.key.volume != name }
                try await plugin.remove(name)
            } catch {
                guard force else { throw error }
            }
            this.records[name] = nil
            try? FileManager.default.removeItem(atPath: "\(this.directory)/\(name)")
        }
    }

    static func conflict(_ name: String, driver: String) -> SwarmError {
        SwarmError(
            .conflict, "create \(name): a volume of this name exists with the driver \(driver): use another name")
    }

    // MARK: Mounts

    /// Mounts a created volume for a container that is not running, and returns its path on the host.
    func mount(_ name: String, for containerID: String) async throws(SwarmError) -> String {
        try await inTurn(name) { this throws(SwarmError) in
            let key = MountKey(volume: name, containerID: containerID)
            if let path = this.paths[key] { return path }
            guard var record = this.records[name] else { throw SwarmError(.notFound, "get \(name): no such volume") }
            // The plugin may or may not still have a mount from before a restart, and may refuse the same ID twice.
            let isLeftOver = !record.mounts.insert(containerID).inserted
            try this.save(record, of: name)
            let path = try await this.registry.withPlugin(record.driver) { plugin throws(SwarmError) in
                if isLeftOver { try? await plugin.unmount(name, id: containerID) }
                return try await plugin.mount(name, id: containerID)
            }
            (this.paths[key], this.refusals[key]) = (path, nil)
            return path
        }
    }

    func pin(_ containerID: String) { pins[containerID, default: 0] += 1 }

    func unpin(_ containerID: String) { pins[containerID] = pins[containerID].flatMap { $0 > 1 ? $0 - 1 : nil } }

    /// Undoes the mounts of containers that do not need them. Those of an unreachable plugin stay for the next call.
    func unmountUnused(isNeeded: @escaping @Sendable (String) async -> Bool) async {
        let keys = records.flatMap { name, record in record.mounts.map { MountKey(volume: name, containerID: $0) } }
        await withDiscardingTaskGroup { group in
            for key in keys {
                guard await !isNeeded(key.containerID), unmounting.insert(key).inserted else { continue }
                group.addTask { await self.unmount(key, isNeeded: isNeeded) }
            }
        }
    }

    private func unmount(_ key: MountKey, isNeeded: @escaping @Sendable (String) async -> Bool) async {
        defer { unmounting.remove(key) }
        try? await inTurn(key.volume) { this throws(SwarmError) in
            // The container may have been started again while this call waited.
            guard await !isNeeded(key.containerID), this.pins[key.containerID] == nil,
                var record = this.records[key.volume], record.mounts.remove(key.containerID) != nil
            else { return }
            this.paths[key] = nil
            do throws(SwarmError) {
                try await this.registry.plugin(record.driver).unmount(key.volume, id: key.containerID)
            } catch {
                guard error.code == .failedPrecondition else { return }
                this.refusals[key, default: 0] += 1
                guard this.refusals[key] == Self.refusalsMax else { return }
                this.logger.warning("failed to unmount a volume; not retrying", metadata: ["error": "\(error)"])
            }
            this.refusals[key] = nil
            try this.save(record, of: key.volume)
        }
    }

    // MARK: Records

    /// Changes to one volume run one at a time.
    private nonisolated func inTurn<Value: Sendable>(
        _ name: String, _ body: @Sendable (isolated PluginVolumes) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        try await turns.pass(name) { () throws(SwarmError) -> Value in try await body(self) }
    }

    /// The file is private, because options may contain a password.
    private func save(_ record: Record, of name: String) throws(SwarmError) {
        let place = "\(directory)/\(name)"
        do {
            try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
            try ProtectedRecord.write(JSONEncoder().encode(Versioned(record)), to: place + "/volume.json")
        } catch {
            throw SwarmError(.resourceExhausted, "failed to record volume \(name) in \(place)", cause: "\(error)")
        }
        records[name] = record
    }

    private func describe(_ name: String, _ record: Record) -> VolumeInfo {
        VolumeInfo(
            name: name, driver: record.driver, mountpoint: "", createdAt: record.createdAt, labels: record.labels,
            options: record.options)
    }

    private func describe(_ name: String, _ volume: VolumePlugin.Volume?, of plugin: VolumePlugin) async -> VolumeInfo {
        let date = volume?.createdAt.flatMap { try? Date($0, strategy: .iso8601) }?.timeIntervalSince1970 ?? 0
        let created = Timestamp(nanoseconds: Int64(min(max(date, 0), 9e9)) * 1_000_000_000)
        var info = describe(
            name, records[name] ?? Record(driver: plugin.name, options: [:], labels: [:], createdAt: created))
        info.mountpoint = volume?.mountpoint ?? ""
        info.scope = await registry.scope(of: plugin)
        return info
    }
}
