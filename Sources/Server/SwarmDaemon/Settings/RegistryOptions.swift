package import ContainerdRuntime
package import HostSystem
import Logging
package import RegistryClient
import SwarmCore

/// The daemon's settings for registries and images.
package struct RegistryOptions: Sendable, Equatable {
    package var mirrors: [RegistryMirror] = []
    package var authFile = "/etc/swarmd/registry-auth.json"
    package var proxy = ProxySettings()
    /// Tasks use a local tag without querying its registry.
    package var prefersOfflineImages = false
    var policy = ImageCollectionPolicy()
    var lowThreshold: Int?

    /// The low threshold is five points below the high one unless it is set.
    package var collection: ImageCollectionPolicy {
        var policy = policy
        policy.lowThreshold = lowThreshold ?? max(0, policy.highThreshold - 5)
        return policy
    }

    init() {}

    /// Reads the variables that dockerd reads. The daemon's own settings override them.
    init(environment: [String: String]) {
        proxy = ProxySettings(environment: environment)
        prefersOfflineImages = environment["DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"] == "1"
    }

    func validate() throws(SwarmError) {
        guard collection.lowThreshold <= collection.highThreshold else {
            throw SwarmError(
                .invalidArgument,
                "--image-gc-low-threshold \(collection.lowThreshold) must not be above "
                    + "--image-gc-high-threshold \(collection.highThreshold)")
        }
    }

    /// `environment` is the daemon's, which credential helpers inherit.
    func settings(
        insecure: [String], environment: [String: String], logger: Logger
    ) throws(SwarmError) -> RegistrySettings {
        var inherited = environment.merging(proxy.environment) { _, own in own }
        inherited["NOTIFY_SOCKET"] = nil
        // systemd sets no HOME for a system service, and helpers look there for their configuration.
        inherited["HOME"] = inherited["HOME"] ?? "/root"
        var settings = RegistrySettings(insecure: try InsecureRegistries(insecure))
        (settings.mirrors, settings.proxy, settings.prefersOfflineImages) = (mirrors, proxy, prefersOfflineImages)
        settings.logins = NodeLogins(path: authFile, environment: inherited, logger: logger)
        return settings
    }
}
