package import SwarmCore

/// The volume plugins of this node.
package actor PluginRegistry {
    private let directories: PluginDirectories
    private let transport: any PluginTransport
    private let startupWait: Duration
    /// The result of each handshake: the scope, or nil for another kind of plugin.
    private var scopes: [PluginAddress: String?] = [:]

    /// `startupWait` is how long a plugin that is needed may take to appear, as it may after a reboot.
    package init(
        directories: PluginDirectories = PluginDirectories(), transport: any PluginTransport = HTTPPluginTransport(),
        startupWait: Duration = .seconds(15)
    ) {
        (self.directories, self.transport, self.startupWait) = (directories, transport, startupWait)
    }

    /// The plugins that have completed the handshake, now or earlier, and whose socket or file still exists.
    package func available() async -> [VolumePlugin] {
        var plugins: [VolumePlugin] = []
        for name in directories.names() where name != "local" {
            if let plugin = try? await plugin(name) { plugins.append(plugin) }
        }
        return plugins
    }

    package func scope(of plugin: VolumePlugin) -> String { scopes[plugin.address].flatMap(\.self) ?? "local" }

    package func plugin(_ name: String) async throws(SwarmError) -> VolumePlugin {
        // Stack files written for a managed plugin name it with its tag.
        let shortName = name.hasSuffix(":latest") ? String(name.dropLast(":latest".count)) : name
        guard let address = try directories.address(of: shortName) else {
            throw SwarmError(
                .notFound,
                "plugin \"\(name)\" not found: start it on this node, with its socket in /run/docker/plugins or a "
                    + "spec file in /etc/docker/plugins")
        }
        let plugin = VolumePlugin(name: shortName, address: address, transport: transport)
        if scopes[address] == nil { scopes[address] = .some(try await plugin.activate()) }
        guard case .some(.some) = scopes[address] else {
            throw SwarmError(.invalidArgument, "plugin \"\(name)\" is not a volume plugin")
        }
        return plugin
    }

    /// Runs `body`, and retries while the plugin is missing or does not accept connections.
    package func withPlugin<Value: Sendable>(
        _ name: String, _ body: @Sendable (VolumePlugin) async throws(SwarmError) -> Value
    ) async throws(SwarmError) -> Value {
        let deadline = ContinuousClock.now + startupWait
        while true {
            do throws(SwarmError) {
                return try await body(plugin(name))
            } catch {
                guard [.notFound, .unavailable].contains(error.code), .now < deadline,
                    (try? await Task.sleep(for: .milliseconds(250))) != nil
                else { throw error }
            }
        }
    }
}
