package import ContainerdRuntime
import Logging
package import RegistryClient
import SwarmCore

/// The daemon's settings for registries and images.
package struct RegistryOptions: Sendable, Equatable {
    static let keys = [
        "REGISTRY_MIRROR", "REGISTRY_AUTH_FILE", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "PREFER_OFFLINE_IMAGES",
        "IMAGE_GC_HIGH_THRESHOLD", "IMAGE_GC_LOW_THRESHOLD", "IMAGE_GC_MIN_AGE",
    ]

    package var mirrors: [RegistryMirror] = []
    package var authFile = "/etc/swarmd/registry-auth.json"
    package var proxy = ProxySettings()
    /// Tasks use a local tag without querying its registry.
    package var prefersOfflineImages = false
    private var policy = ImageCollectionPolicy()
    private var lowThreshold: Int?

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

    /// Returns false if the key is not a single-valued setting of this type.
    mutating func set(_ key: String, _ value: String, _ place: String) throws(SwarmError) -> Bool {
        func invalid(_ expected: String) -> SwarmError {
            SwarmError(.invalidArgument, "SWARMD_\(key)=\(value) in \(place): must be \(expected)")
        }
        func percent() throws(SwarmError) -> Int {
            guard let number = Int(value.hasSuffix("%") ? value.dropLast() : value[...]), (0...100).contains(number)
            else { throw invalid("a percentage from 0 to 100") }
            return number
        }
        switch key {
        case "REGISTRY_AUTH_FILE": authFile = value
        case "HTTP_PROXY": proxy.httpProxy = value
        case "HTTPS_PROXY": proxy.httpsProxy = value
        case "NO_PROXY": proxy.noProxy = value
        case "IMAGE_GC_HIGH_THRESHOLD": policy.highThreshold = try percent()
        case "IMAGE_GC_LOW_THRESHOLD": lowThreshold = try percent()
        case "IMAGE_GC_MIN_AGE":
            guard let age = try? GoDuration.parse(value), age >= 0 else {
                throw invalid("a duration such as 5m or 24h")
            }
            policy.minimumAge = .nanoseconds(age)
        default: return false
        }
        return true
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
