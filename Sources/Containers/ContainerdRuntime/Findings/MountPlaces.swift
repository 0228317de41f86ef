import Glibc
import Ports
import SwarmCore
import SwarmModel

/// Decides where the data of a task's mounts lies. It needs only what a container's record keeps through a reboot.
struct MountPlaces: Sendable {
    let volumes: LocalVolumes
    /// It is read when a mount needs it, because a busy node has thousands of lines there.
    private var table: NodeMounts?

    init(volumes: LocalVolumes, table: NodeMounts? = nil) {
        self.volumes = volumes
        self.table = table
    }

    /// Returns nil if none of the mounts may hold data. It accesses no server.
    mutating func history(of record: ContainerRecord, imageVolumes: [String]) -> MountHistory? {
        var history = MountHistory(imageVolumes: imageVolumes, since: record.createdAt)
        for mount in record.possibleStorage {
            let path: String = ContainerPath.normalized(mount.destination)
            guard let (place, folder) = place(of: mount, isUnnamed: record.unnamedVolumes.contains(mount.name)),
                !history.findings.contains(where: { $0.path == path })
            else { continue }
            let source: String = mount.type == "bind" ? ContainerPath.normalized(mount.source) : mount.name
            history.findings.append(MountFinding(path: path, place: place, source: source))
            guard place == .disk, let folder else { continue }
            let disks: [String] = nodeMounts().disks(below: folder)
            if !disks.isEmpty { history.innerDisks[path] = Array(disks.prefix(MountFinding.maximumCount)) }
        }
        return history.findings.isEmpty ? nil : history
    }

    /// The second value is the resolved folder of a bind.
    private mutating func place(of mount: ContainerMount, isUnnamed: Bool) -> (MountFinding.Place, String?)? {
        if mount.driver != nil { return (.server, nil) }
        if mount.type == "bind" { return mount.hostFolder.flatMap { place(ofFolder: $0) } }
        guard volumes.isMount(mount.name) else {
            if isUnnamed {
                return ContainerPath.isTemporary(ContainerPath.normalized(mount.destination)) ? nil : (.unnamed, nil)
            }
            let isElsewhere: Bool = VolumeCopies(volumes: volumes).leadsElsewhere(mount.name)
            return (isElsewhere && isOnServer(mount.source) ? .server : .volume, nil)
        }
        let options: [String: String] = volumes.info(mount.name)?.options ?? [:]
        let flags: [String] = MountOptionList.split(options["o"] ?? "")
        guard options["type"] != "tmpfs", !flags.contains("ro") else { return nil }
        guard flags.contains(where: ["bind", "rbind"].contains) else {
            let isShare: Bool = options["type"].map(Mount.networkFileSystems.contains) == true
            return isShare || isOnServer(mount.source) ? (.server, nil) : isUnnamed ? nil : (.volume, nil)
        }
        let bind = Mount(type: "bind", source: options["device"], target: mount.destination)
        return bind.hostFolder.flatMap { place(ofFolder: $0) }
    }

    private mutating func place(ofFolder folder: String) -> (MountFinding.Place, String?)? {
        let table: NodeMounts = nodeMounts()
        let path: String = table.resolve(folder)
        let entry: NodeMounts.Entry? = table.mount(of: path)
        if entry?.isServer == true { return (.server, path) }
        var status = stat()
        guard entry?.holdsFiles != false, !table.isTemporary(path), unsafe stat(path, &status) == 0 else { return nil }
        return status.isDirectory || status.isRegularFile ? (.disk, path) : nil
    }

    private mutating func isOnServer(_ path: String) -> Bool {
        let table: NodeMounts = nodeMounts()
        return table.mount(of: table.resolve(path))?.isServer == true
    }

    private mutating func nodeMounts() -> NodeMounts {
        let known: NodeMounts = table ?? NodeMounts()
        table = known
        return known
    }
}

extension ContainerMount {
    /// It is nil for one of Docker's own paths, which the node has replaced.
    fileprivate var hostFolder: String? {
        type == "bind" && part == nil ? Mount(type: "bind", source: source, target: destination).hostFolder : nil
    }
}

extension ContainerRecord {
    /// Whether it is a service's task, and not a container that a user or the daemon has created.
    var isTask: Bool { standalone == nil && labels["com.docker.swarm.task.id"] != nil }
    var unnamedVolumes: [String] { anonymousVolumes + (slotVolumes ?? [:]).values }

    /// The mounts in which a task may keep data, as far as the record shows.
    var possibleStorage: [ContainerMount] {
        guard isTask else { return [] }
        return (mounts ?? []).filter { $0.isWritable && ($0.type == "volume" || $0.hostFolder != nil) }
    }
}
