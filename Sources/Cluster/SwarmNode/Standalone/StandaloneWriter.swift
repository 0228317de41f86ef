import Execution
package import Ports
package import SwarmModel

/// What a standalone container writes to, as the gates for storage need it.
package struct StandaloneWriter: Sendable, Equatable {
    /// The names of the volumes.
    package let volumes: [String]
    package let use: DatabaseUse

    package init(volumes: [String], use: DatabaseUse = DatabaseUse(ContainerSpec(), findings: nil)) {
        self.volumes = volumes
        self.use = use
    }

    /// `listing` returns the names in a directory of the node. Without it, no files are seen.
    package init(_ info: ContainerInfo, listing: ((String) -> [String])? = nil) {
        var spec: ContainerSpec = info.request?.spec ?? ContainerSpec()
        spec.image = info.image
        let written: [ContainerMount] = info.mounts.filter { mount in
            let asked = Mount(type: mount.type, source: mount.type == "volume" ? mount.name : mount.source)
            return mount.isWritable && WritableStorage(asked) != nil
        }
        let findings: [MountFinding] = written.map { mount in
            let isVolume: Bool = mount.type == "volume"
            let root: String = mount.part ?? mount.source
            var finding = MountFinding(
                path: ContainerPath.normalized(mount.destination), place: isVolume ? .volume : .disk,
                source: isVolume ? mount.name : mount.source)
            finding.files = listing.flatMap { list in DatabaseSigns.files { list(root + "/" + $0) } }
            finding.server = DatabaseSigns.server(
                at: finding.path, files: finding.files, isEmpty: listing?(root).isEmpty ?? true, container: spec,
                arguments: info.arguments, environment: info.environment, imageVolumes: info.imageVolumes,
                processes: [])
            return finding
        }
        volumes = info.mounts.filter { $0.type == "volume" && $0.isWritable }.map(\.name)
        use = DatabaseUse(spec, findings: findings)
    }

    /// Why the container must not start beside the tasks and containers that run; nil if it may.
    package func refusal(beside others: [(name: String, use: DatabaseUse)]) -> String? {
        for other in others {
            let found = use.conflict(with: other.use) { place in others.contains { $0.use.serves(place) } }
            guard let found else { continue }
            return "cannot start a second server on \(found.wait(for: other.name)). Stop it first, use another "
                + "volume, or run a client in it with `exec`"
        }
        return nil
    }
}
