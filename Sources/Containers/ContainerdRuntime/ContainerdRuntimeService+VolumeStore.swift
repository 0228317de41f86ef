package import Ports
package import SwarmCore
package import SwarmModel

/// `docker volume …`: this node's volumes as objects.
extension ContainerdRuntimeService: VolumeStore {
    package func volumes() async throws(SwarmError) -> [VolumeInfo] {
        let provided = await pluginVolumes.list()
        let local = localVolumes.all()
        let taken = Set(local.map(\.name))
        return (local + provided.filter { !taken.contains($0.name) }).sorted { $0.name < $1.name }
    }

    package func volumePlugins() async -> [String] { await pluginVolumes.registry.available().map(\.name) }

    package func volume(_ name: String) async throws(SwarmError) -> VolumeInfo {
        if let info = localVolumes.info(name) { return info }
        guard LocalVolumes.isValidName(name), let info = await pluginVolumes.find(name) else {
            throw SwarmError(.notFound, "get \(name): no such volume")
        }
        return info
    }

    /// - Returns: the volume of this name if there is one with the same options, as Docker does.
    package func createVolume(
        _ name: String?, driver: Driver?, labels: [String: String]
    ) async throws(SwarmError) -> VolumeInfo {
        var (name, labels) = (name ?? "", labels)
        let isAnonymous = name.isEmpty
        if isAnonymous {
            var generator = SystemRandomNumberGenerator()
            name = (0..<4).map { _ in Identifier.hexadecimal(generator.next()) }.joined()
            labels[VolumeRecord.anonymousLabel] = ""
        }
        if let plugin = try await plugin(for: name, driver, isNew: isAnonymous) {
            // Fails at once for a misspelled driver, where a task would wait for the plugin to start.
            _ = try await pluginVolumes.registry.plugin(plugin)
            return try await pluginVolumes.create(name, driver: plugin, options: driver?.options, labels: labels)
        }
        let options = try LocalVolumeOptions(driver?.options ?? [:], volume: name)
        if let present = localVolumes.info(name) {
            guard present.options == driver?.options ?? [:] || driver?.options == nil else {
                throw SwarmError(.conflict, "create \(name): volume already exists with other options")
            }
            return present
        }
        try localVolumes.make(name, VolumeRecord(labels: labels, options: driver?.options ?? [:]), options)
        try DiskSync.directory(localVolumes.directory + "/" + name)
        try DiskSync.directory(localVolumes.directory)
        return try await volume(name)
    }

    package func removeVolume(_ name: String, force: Bool) async throws(SwarmError) {
        var driver = try? await volume(name).driver
        // The plugin may have lost a volume that this node remembers.
        if driver == nil, force { driver = await pluginVolumes.driver(of: name) }
        guard let driver else {
            if force { return }
            throw SwarmError(.notFound, "get \(name): no such volume")
        }
        let users = volumeUsers(name)
        guard users.isEmpty else {
            throw SwarmError(.conflict, "remove \(name): volume is in use - [\(users.joined(separator: ", "))]")
        }
        guard driver == "local" else { return try await pluginVolumes.remove(name, driver: driver, force: force) }
        removeVolumes([name])
        guard localVolumes.info(name) == nil else {
            throw SwarmError(
                .resourceExhausted,
                "remove \(name): not all files below \(localVolumes.directory)/\(name) can be removed")
        }
        try DiskSync.directory(localVolumes.directory)
    }

    /// Containers that have the volume or are being given it.
    package func volumeUsers(_ name: String) -> [String] {
        table.identifiers { $0.volumeNames.contains(name) }
    }
}
