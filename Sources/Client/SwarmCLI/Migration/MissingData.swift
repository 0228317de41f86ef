import APITypes
import SwarmModel

/// The data that a service has in the source, as far as that shows it, and that the target does not have yet.
struct MissingData {
    /// The volumes for which the service can wait in the target, because the swarm tracks them.
    private(set) var awaited: [String] = []
    /// What nothing in the target would wait for, such as `volume data`. The service is not created without it.
    private(set) var blocking: [String] = []
    /// The paths in the container of the unnamed volumes among those.
    private(set) var unnamedPaths: [String] = []

    private static let maximumSlots: UInt64 = 100

    init(of service: Service, as copy: ServiceSpec, from source: SwarmInventory, to target: SwarmInventory) {
        let tasks: [SwarmTask] = source.tasks(of: service).filter { source.node(of: $0) != nil }
        let hosts: [Node] = tasks.compactMap(source.node(of:))
        let server: Database? = copy.isJob ? nil : Database(serverOf: copy.taskTemplate.containerSpec)
        let written: [MountFinding] = tasks.flatMap { $0.status.mounts ?? [] }.filter(\.isWritten)
        let mounts: [Mount] = source.mounts(of: service).filter { !ContainerPath.isTemporary($0.mountPoint) }
        for mount in mounts {
            switch SharedData.storage(of: mount) {
            case .localVolume:
                // The source lists only the volumes of one manager.
                for name in Self.names(of: mount, in: copy)
                where !tasks.isEmpty || source.volumes[name] != nil || source.nodes.count > 1 {
                    let nodes: Int = copy.isGlobal ? min(Set(hosts.map(\.id)).count, target.nodes.count) : 1
                    guard target.copies(ofVolume: name) < max(nodes, 1) else { continue }
                    note(volume: name, of: mount, in: copy)
                }
            case .hostPath(let path):
                let isWritten: Bool = server != nil || written.contains { $0.path == mount.mountPoint }
                guard isWritten, mount.hostFolder != nil, !hosts.isEmpty, Self.canLeave(hosts, copy, in: target) else {
                    continue
                }
                blocking.append("path \(path)")
            case .remote, .none: continue
            }
        }
        guard !tasks.isEmpty, !copy.isJob, server?.isCache != true else { return }
        var unnamed: [String] = written.filter { $0.place == .unnamed }.map(\.path)
        if unnamed.isEmpty, server != nil, !mounts.contains(where: { $0.readOnly != true && $0.isPlace }) {
            unnamed = [server?.usualDirectories.first].compactMap(\.self)
        }
        unnamedPaths = Set(unnamed).sorted()
        blocking += unnamedPaths.map { "the unnamed volume at \($0)" }
    }

    /// The names of the service's volumes, with one for each slot where they depend on it.
    static func volumes(of service: Service) -> [String] {
        (service.spec.taskTemplate.containerSpec?.mounts ?? []).filter(\.isLocalVolume)
            .flatMap { names(of: $0, in: service.spec) }
    }

    private mutating func note(volume name: String, of mount: Mount, in spec: ServiceSpec) {
        let hasOneSlot: Bool = spec.settingForSeveralTasks == nil || mount.source?.hasTemplate(".Task.Slot") == true
        if hasOneSlot, !spec.isGlobal, !spec.isSidecar, TrackedVolume.isValidName(name) {
            awaited.append(name)
        } else {
            blocking.append("volume \(name)")
        }
    }

    /// A name keeps the other parts of its template.
    private static func names(of mount: Mount, in spec: ServiceSpec) -> [String] {
        guard let asked = mount.source, mount.outlivesTask else { return [] }
        let name: String = asked.replacing(/\{\{\s*\.Service\.Name\s*\}\}/, with: spec.name)
        guard name.hasTemplate(".Task.Slot"), !spec.isGlobal else { return [name] }
        return (1...max(1, min(spec.replicas, maximumSlots))).map { slot in
            name.replacing(/\{\{\s*\.Task\.Slot\s*\}\}/, with: String(slot))
        }
    }

    private static func canLeave(_ hosts: [Node], _ spec: ServiceSpec, in target: SwarmInventory) -> Bool {
        let constraints: [PlacementConstraint] = spec.taskTemplate.constraintTexts.compactMap {
            try? PlacementConstraint($0)
        }
        return target.nodes.contains { node in
            constraints.allSatisfy { $0.matches(node) } && !hosts.contains(where: node.isSameMachine)
        }
    }
}

extension Mount {
    /// Whether the user has chosen where the files lie, be it in memory.
    fileprivate var isPlace: Bool { type == "tmpfs" || SharedData.storage(of: self) != .none }
}

extension SwarmInventory {
    /// How many nodes have data under the name. With a template, the volumes that it may have produced count.
    func copies(ofVolume name: String) -> Int {
        var names: [String] = [name]
        if let start = name.firstRange(of: "{{"), let end = name.ranges(of: "}}").last {
            names = volumeStatus.keys.filter {
                $0.hasPrefix(name[..<start.lowerBound]) && $0.hasSuffix(name[end.upperBound...])
            }
        }
        return names.compactMap { volumeStatus[$0] }.reduce(0) { count, status in
            // A later generation shows that a user has chosen, be it an empty start.
            let isSettled: Bool = status.node != nil && status.state != .new || status.generation ?? 1 > 1
            return count + (isSettled ? 1 : 0) + status.otherCopies.count { !$0.isEmpty }
        }
    }

    /// The node that has received the data of a volume for which services still wait.
    func arrival(ofVolume name: String) -> String? {
        guard let status = volumeStatus[name], status.node == nil, status.generation == 1 else { return nil }
        let filled: [VolumeStatus.OtherCopy] = status.otherCopies.filter { !$0.isEmpty }
        return filled.count == 1 ? filled.first?.node : nil
    }
}
