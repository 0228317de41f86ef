/// What a server has, compared with the package to install.
package struct ServerState: Sendable {
    /// For the upload, two versions of the programs, and the packages that they need.
    private static let freeMebibytesMin: Int = 1024

    private var values: [String: String] = [:]

    /// Reads `KEY=VALUE` lines. A login banner may come before them.
    package init(_ text: String) {
        for line in text.split(separator: "\n") {
            let (key, value): (String, String?) = String(line).keyAndValue
            if let value, !value.isEmpty { values[key] = value }
        }
    }

    var hostname: String { values["hostname"] ?? "" }
    /// Nil unless the package is completely installed.
    var version: String? { values["version"] }
    var isInstalling: Bool { values["installing"] != nil }
    /// Whether the default data directory belongs to a swarm.
    var hasSwarmData: Bool { values["member"] != nil }
    var isBeingAdded: Bool { values["adding"] != nil }
    /// The ID of the node whose upgrade is unfinished.
    var upgradingNode: String? { values["upgrading"] }
    var missingManagerPrograms: String? { values["missing"] }

    /// Why the package cannot be installed, or nil if it can.
    package func obstacle(to package: DebianPackage) -> String? {
        guard let architecture = values["architecture"] else {
            return "it has no apt. Use Debian 12 or 13, or Ubuntu 24.04."
        }
        if architecture != package.architecture {
            return "its architecture is \(architecture), but the package is for \(package.architecture). "
                + "Use the package for \(architecture)."
        }
        if values["systemd"] == nil { return "it does not run systemd, which starts swarmd. Install swarmd by hand." }
        if values["unpackaged"] != nil {
            return "it has /usr/local/bin/swarmd, which no package installed. Install the package there once with apt, "
                + "and delete swarmd and swarmctl in /usr/local/bin."
        }
        if let newer = values["newer"] {
            return "it has swarmd \(newer), which is newer than the package's \(package.version). Use a newer package, "
                + "or downgrade there with apt."
        }
        if let free = values["free"].flatMap({ Int($0) }), free < Self.freeMebibytesMin {
            return
                "/usr or /var/lib has only \(free) MiB free, and \(Self.freeMebibytesMin) are needed. Free some space."
        }
        return nil
    }
}
