import SwarmModel

/// Finds storage that a service and its copy in another swarm would both write to. That corrupts a database.
enum SharedData {
    /// Binds below these paths give access to the system, not to an application's data.
    private static let systemPaths = [
        "/run", "/var/run", "/dev", "/proc", "/sys", "/etc/localtime", "/etc/timezone", "/var/lib/docker",
    ]

    /// Describes the first such mount. Returns nil if there is none, or if the service has no task in the source.
    static func writable(by service: Service, in source: SwarmInventory, alsoIn target: SwarmInventory) -> String? {
        let tasks = source.tasks(of: service)
        guard !tasks.isEmpty else { return nil }
        let host = tasks.compactMap(source.node(of:)).first { node in target.nodes.contains(where: node.isSameMachine) }
        for mount in source.mounts(of: service) where mount.readOnly != true {
            switch storage(of: mount) {
            case .hostPath(let path): if let host { return "\(path) on \(host.hostName)" }
            case .remote: return "volume \(mount.source ?? "")"
            case .localVolume, .none: continue
            }
        }
        return nil
    }

    enum Storage: Equatable {
        case hostPath(String)
        /// A network file system or a volume plugin.
        case remote
        /// A named volume in the daemon's own data directory.
        case localVolume
        case none
    }

    static func storage(of mount: Mount) -> Storage {
        let source = mount.source ?? ""
        if mount.type == "bind" {
            let isSystem = systemPaths.contains { source == $0 || source.hasPrefix($0 + "/") }
            return isSystem || source.hasSuffix(".sock") ? .none : .hostPath(source)
        }
        guard mount.type == "volume" else { return .none }
        let driver = mount.volumeOptions?.driverConfig
        guard ["", "local"].contains(driver?.name ?? "") else { return .remote }
        guard let device = driver?.options?["device"] else { return source.isEmpty ? .none : .localVolume }
        if driver?.options?["type"] == "tmpfs" { return .none }
        return device.hasPrefix("/") && !device.hasPrefix("//") ? .hostPath(device) : .remote
    }
}
