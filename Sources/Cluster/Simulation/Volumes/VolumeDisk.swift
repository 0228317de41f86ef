import Execution
import SwarmCore
import SwarmModel

/// A node's volumes, as `VolumeCopies` keeps them. Data is a list of numbered writes. It survives a crash.
struct VolumeDisk {
    struct Directory {
        /// A container goes on writing to its directory after that has been set aside.
        let id: Int
        var marker: VolumeMarker?
        var data: [Int] = []
    }

    struct Staged {
        var data: [Int]
        var isComplete: Bool
    }

    struct OldCopy {
        var name: String
        var directory: Directory
        var expiresAt: Int64?
    }

    /// Short, so that it runs out within a simulation.
    static let movedCopyLifetime: Int64 = 2_000_000_000

    var volumes: [String: Directory] = [:]
    /// By operation and volume.
    var staging: [ObjectID: [String: Staged]] = [:]
    var oldCopies: [OldCopy] = []
    /// The host's folders, by path.
    var folders: [String: [Int]] = [:]
    /// By container.
    var mounts: [String: [SimulatedMount]] = [:]
    /// The unnamed volumes that removed tasks have written to, and whether each is a cache's.
    var left: [String: Bool] = [:]
    private var directories: Int = 0

    var isEmpty: Bool { volumes.isEmpty && staging.isEmpty && oldCopies.isEmpty && mounts.isEmpty }

    func data(at mount: SimulatedMount) -> [Int] {
        (mount.directory == nil ? folders[mount.finding.source] : volumes[mount.finding.source]?.data) ?? []
    }

    mutating func append(_ write: Int, at mount: SimulatedMount) {
        guard mount.directory == nil else { return volumes[mount.finding.source]?.data.append(write) ?? () }
        folders[mount.finding.source, default: []].append(write)
    }

    func has(_ write: Int) -> Bool {
        let all: [[Int]] =
            volumes.values.map(\.data) + oldCopies.map(\.directory.data) + staging.values.flatMap(\.values).map(\.data)
        return (all + folders.values).contains { $0.contains(write) }
    }

    /// All data of the volume that a user could get back.
    func copies(of name: String) -> [[Int]] {
        [volumes[name]?.data].compactMap(\.self) + oldCopies.filter { $0.name == name }.map(\.directory.data)
            + staging.values.compactMap { $0[name] }.filter(\.isComplete).map(\.data)
    }

    func report(at now: Int64) -> VolumeReport {
        var report = VolumeReport()
        for (name, directory) in volumes {
            if let marker = directory.marker, marker.hasStarted { report.held[name] = .init(marker.copy, stack: nil) }
        }
        report.staged = staging.keys.sorted()
        report.expired = Set(oldCopies.filter { $0.expiresAt ?? .max <= now }.map(\.name)).sorted()
        return report
    }

    mutating func create(_ name: String) {
        guard volumes[name] == nil else { return }
        directories += 1
        volumes[name] = Directory(id: directories)
    }

    /// Returns why the node does not have the claimed copy.
    mutating func satisfy(_ claim: VolumeClaim, isStarting: Bool) -> String? {
        let name: String = claim.name
        bringBack(for: claim)
        var state = LocalCopy()
        (state.marker, state.exists) = (volumes[name]?.marker, volumes[name] != nil)
        state.staged = Set(staging.filter { $0.value[name]?.isComplete == true }.keys)
        var hasStarted: Bool = isStarting
        switch state.step(for: claim) {
        case .refuse(let reason): return "volume \(name) \(reason)"
        case .use: hasStarted = isStarting || state.marker?.hasStarted == true
        case .mark: break
        case .replaceWithNew: setAside(name, until: nil)
        case .replaceWithStaged:
            setAside(name, until: nil)
            create(name)
            let staged: Staged? = staging[claim.copy.id]?.removeValue(forKey: name)
            volumes[name]?.data = staged?.data ?? []
            hasStarted = true
        }
        create(name)
        volumes[name]?.marker = VolumeMarker(copy: claim.copy, hasStarted: hasStarted)
        return nil
    }

    /// The swarm may claim a task's unnamed volume after the node has made an old copy of it.
    mutating func bringBack(for claim: VolumeClaim) {
        guard claim.path != nil, claim.namedVolume == nil, claim.origin == .existing, volumes[claim.name] == nil,
            let index = oldCopies.firstIndex(where: { $0.name == claim.name && $0.directory.marker == nil })
        else { return }
        volumes[claim.name] = oldCopies.remove(at: index).directory
    }

    /// Returns false unless the node has a volume with the first name, and none with the second.
    mutating func rename(_ old: String, to new: String) -> Bool {
        guard volumes[new] == nil, let directory = volumes.removeValue(forKey: old) else { return false }
        volumes[new] = Directory(id: directory.id, data: directory.data)
        return true
    }

    /// Forgets a removed container, and returns whether it has left a volume with data.
    mutating func leaveVolumes(of container: String) -> Bool {
        let count: Int = left.count
        for mount in mounts.removeValue(forKey: container) ?? [] where mount.isNew {
            let name: String = mount.finding.source
            guard let directory = volumes[name], directory.marker == nil else { continue }
            if directory.data.isEmpty {
                volumes[name] = nil
            } else {
                left[name] = mount.finding.server?.isCache == true
            }
        }
        return left.count > count
    }

    mutating func setAside(_ name: String, until end: Int64?) {
        guard let directory = volumes.removeValue(forKey: name), !directory.data.isEmpty else { return }
        oldCopies.append(OldCopy(name: name, directory: directory, expiresAt: end))
    }
}
