import SwarmCore
import SwarmModel

/// Where the files at one path of a service's first task are kept.
struct DataLocation {
    let mount: Mount
    /// The volume's name; nil for a bind mount.
    let volume: String?
    /// The path within the mount's source.
    let inner: String

    /// What a label names, and what messages call it.
    var key: String { volume ?? ContainerPath.normalized(mount.source ?? "") }
    var subject: String { "\(volume == nil ? "path" : "volume") \(key)" }

    /// Volumes with different names may lead to one folder of a node or of a file server.
    private var device: String? {
        let root: String? = volume == nil ? mount.source : mount.volumeOptions?.driverConfig?.options?["device"]
        return root.map { ContainerPath.normalized($0 + inner) }
    }

    func isSame(as other: DataLocation) -> Bool {
        volume != nil && volume == other.volume && inner == other.inner || device != nil && device == other.device
    }
}

/// The locations of one version of a service.
struct DataLocations {
    private let mounts: [String: Mount]
    private let names: [String: String]

    init(of service: Service, in template: TaskSpec? = nil) {
        let declared: [Mount] = (template ?? service.spec.taskTemplate).containerSpec?.mounts ?? []
        mounts = Dictionary(declared.map { ($0.mountPoint, $0) }) { first, _ in first }
        // The copies that a cluster's members have go by the name in the spec.
        let named: [VolumeMount] = VolumeMount.all(of: Service(id: service.id, spec: service.spec), in: template)
        names = Dictionary(named.map { ($0.path, $0.name(inSlot: 1)) }) { first, _ in first }
    }

    /// Those of the mounts themselves, in the order of their paths.
    var all: [DataLocation] { mounts.keys.sorted().compactMap(location(of:)) }

    /// The innermost mount that has this normalized path.
    func mount(around path: String) -> Mount? {
        var folder: Substring = path[...]
        while mounts[String(folder)] == nil, let slash = folder.lastIndex(of: "/") { folder = folder[..<slash] }
        return mounts[String(folder)]
    }

    /// It is nil if the path lies in the container, in memory or in an unnamed volume.
    func location(of path: String) -> DataLocation? {
        guard let mount = mount(around: path), mount.outlivesTask else { return nil }
        let below: String = "/\(mount.volumeOptions?.subpath ?? "")/\(path.dropFirst(mount.mountPoint.count))"
        return DataLocation(
            mount: mount, volume: mount.type == "bind" ? nil : names[mount.mountPoint] ?? mount.source,
            inner: ContainerPath.normalized(below))
    }
}
