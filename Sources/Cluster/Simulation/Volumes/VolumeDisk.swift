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
    private var directories: Int = 0

    var isEmpty: Bool { volumes.isEmpty && staging.isEmpty && oldCopies.isEmpty }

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

    mutating func setAside(_ name: String, until end: Int64?) {
        guard let directory = volumes.removeValue(forKey: name), !directory.data.isEmpty else { return }
        oldCopies.append(OldCopy(name: name, directory: directory, expiresAt: end))
    }
}
