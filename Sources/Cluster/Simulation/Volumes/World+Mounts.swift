import Execution
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Unnamed volumes, host folders and the findings about them, as the daemon's `TaskRunner` and runtime have them.
extension World {
    /// Returns why no container may be created.
    mutating func mountVolumes(of task: ObjectID, _ request: ContainerRequest, on node: Int) -> String? {
        let asked: [Mount] = request.spec.mounts ?? []
        let program: SimulatedApplication.Program? = SimulatedApplication(image: request.image)?.program
        let unnamed: [String] = Self.unnamedPaths(among: asked, of: program)
        for claim in nodes[node].machine?.agent.volumeClaims(ofTask: task) ?? [] {
            let isNamed: Bool = claim.path == nil || asked.contains { $0.source == claim.name }
            guard let path = claim.path, !isNamed else {
                if let refusal = satisfy(claim, on: node, isStarting: false) { return refusal }
                continue
            }
            guard request.slotVolumes[path]?.name == claim.name else { continue }
            if let refusal = satisfy(claim, on: node, isStarting: false), unnamed.contains(path) { return refusal }
        }
        for case let name? in asked.filter(\.isLocalVolume).map(\.source) { nodes[node].volumeDisk.create(name) }
        var mounts: [SimulatedMount] = []
        for (index, path) in unnamed.enumerated() {
            let name: String = request.slotVolumes[path]?.name ?? "unnamed-\(request.id.prefix(12))-\(index)"
            nodes[node].volumeDisk.create(name)
            mounts.append(
                SimulatedMount(
                    finding: MountFinding(path: path, place: .unnamed, source: name),
                    isNew: request.slotVolumes[path] == nil))
        }
        // The other workloads' containers write only to the volumes that they have claimed.
        for mount in asked where request.name.hasPrefix(HomeWorkload.prefix) {
            guard let source = mount.isLocalVolume ? mount.source : mount.hostFolder else { continue }
            let place: MountFinding.Place = mount.isLocalVolume ? .volume : .disk
            mounts.append(SimulatedMount(finding: MountFinding(path: mount.mountPoint, place: place, source: source)))
        }
        guard !mounts.isEmpty else { return nil }
        for index in mounts.indices {
            let finding: MountFinding = mounts[index].finding
            if finding.place != .disk { mounts[index].directory = nodes[node].volumeDisk.volumes[finding.source]?.id }
            if finding.path == program?.dataPath { mounts[index].finding.server = program?.database }
            mounts[index].finding.files = volumes.check.database(in: nodes[node].volumeDisk.data(at: mounts[index]))
            mounts[index].idleRounds = program?.database?.isCache == false ? 0 : pick([0, 0, 2, 8])
        }
        nodes[node].volumeDisk.mounts[request.id] = mounts
        if !mounts.findings.isEmpty {
            let event: NodeEvent = .agent(.task(task, .mountsFound(mounts.findings)))
            schedule(.event(node: node, boot: nodes[node].boot, event), after: 0)
        }
        return nil
    }

    /// An image's `VOLUME` in a mount is only a directory there.
    private static func unnamedPaths(among mounts: [Mount], of program: SimulatedApplication.Program?) -> [String] {
        let declared: [String] = [program?.dataPath].compactMap(\.self).filter { path in
            !mounts.contains { $0.contains(path) }
        }
        return mounts.filter(\.isUnnamedVolume).map(\.mountPoint).filter { !ContainerPath.isTemporary($0) } + declared
    }

    /// Returns why the container may not start.
    mutating func satisfyClaims(of task: ObjectID, on node: Int, isStarting: Bool) -> String? {
        do throws(SwarmError) {
            for claim in try mountedClaims(of: task, on: node) {
                if let refusal = satisfy(claim, on: node, isStarting: isStarting) { return refusal }
            }
            return nil
        } catch { return error.message }
    }

    /// A slot's own volume may have been claimed after the container was created without it.
    func mountedClaims(of task: ObjectID, on node: Int) throws(SwarmError) -> [VolumeClaim] {
        let claims: [VolumeClaim] = nodes[node].machine?.agent.volumeClaims(ofTask: task) ?? []
        guard claims.contains(where: { $0.path != nil }),
            let id = nodes[node].containers.filter({ $0.value.task == task }).keys.min(),
            let info = inspect(id, on: node)
        else { return claims.filter { $0.path == nil } }
        return try info.mountedClaims(among: claims)
    }

    /// Returns what the runtime says of a container, with its volumes and the findings there.
    func inspect(_ id: String, on node: Int) -> ContainerInfo? {
        guard var info = nodes[node].containers[id]?.info else { return nil }
        let own: [SimulatedMount] = nodes[node].volumeDisk.mounts[id] ?? []
        let unnamed: [Mount] = own.map(\.finding).filter { $0.place == .unnamed }.map {
            Mount(source: $0.source, target: $0.path)
        }
        info.mountFindings = own.findings
        info.mounts = ((info.request?.spec.mounts ?? []) + unnamed).compactMap { mount in
            guard mount.isLocalVolume, let name = mount.source else { return nil }
            return ContainerMount(
                type: "volume", name: name, source: name, destination: mount.mountPoint,
                isWritable: mount.readOnly != true)
        }
        return info
    }

    /// Returns why the node does not have the claimed copy.
    private mutating func satisfy(_ claim: VolumeClaim, on node: Int, isStarting: Bool) -> String? {
        let before: VolumeMarker? = nodes[node].volumeDisk.volumes[claim.name]?.marker
        renameVolume(for: claim, on: node)
        let refusal: String? = nodes[node].volumeDisk.satisfy(claim, isStarting: isStarting)
        if refusal != nil || isStarting && before != VolumeMarker(copy: claim.copy, hasStarted: true) {
            reportVolumes(of: node, evenIfEmpty: true)
        }
        return refusal
    }

    /// Running containers keep their files under the new name.
    mutating func renameVolume(for claim: VolumeClaim, on node: Int) {
        guard claim.origin == .existing, let old = claim.namedVolume,
            nodes[node].volumeDisk.rename(old, to: claim.name)
        else { return }
        note("\(nodes[node].id) renames \(old) to \(claim.name)")
        for id in users(of: old, on: node).map(\.info.id).sorted() {
            for (index, mount) in (nodes[node].containers[id]?.info.request?.spec.mounts ?? []).enumerated()
            where mount.source == old {
                nodes[node].containers[id]?.info.request?.spec.mounts?[index].source = claim.name
            }
            for (index, mount) in (nodes[node].volumeDisk.mounts[id] ?? []).enumerated()
            where mount.finding.source == old {
                nodes[node].volumeDisk.mounts[id]?[index].finding.source = claim.name
            }
            reportFindings(of: id, on: node)
        }
    }

    /// The report of a write comes before that of an exit, because an exit's takes longer.
    private mutating func reportFindings(of id: String, on node: Int) {
        guard let findings = nodes[node].volumeDisk.mounts[id]?.findings, !findings.isEmpty else { return }
        let event: NodeEvent = .agent(.container(.mounts(containerID: id, findings)))
        schedule(.event(node: node, boot: nodes[node].boot, event), after: 0)
    }

    /// The container writes once to each of its mounts that is still in the node's sight.
    mutating func writeToMounts(of container: SimulatedNode.Container, on node: Int) throws(Violation) {
        let id: String = container.info.id
        guard var mounts = nodes[node].volumeDisk.mounts[id] else { return }
        let before: [MountFinding] = mounts.findings
        for (index, mount) in mounts.enumerated() {
            let source: String = mount.finding.source
            let directory: VolumeDisk.Directory? = nodes[node].volumeDisk.volumes[source]
            guard mount.directory == directory?.id else { continue }
            guard mount.idleRounds == 0 else {
                mounts[index].idleRounds -= 1
                continue
            }
            let write: Int = try volumes.check.write(
                to: directory?.marker?.copy, of: source, by: container.task, checker.truth)
            if nodes[node].volumeDisk.data(at: mount).isEmpty {
                volumes.check.noteFirst(write, at: mount.finding)
                note("\(container.info.name) begins \(source) on \(nodes[node].id) with \(write)")
            }
            nodes[node].volumeDisk.append(write, at: mount)
            volumes.homes.note(write, by: container.task, at: mount.finding.path)
            mounts[index].finding.isWritten = mount.finding.place != .volume
            mounts[index].finding.files = volumes.check.database(in: nodes[node].volumeDisk.data(at: mount))
        }
        nodes[node].volumeDisk.mounts[id] = mounts
        if mounts.findings != before { reportFindings(of: id, on: node) }
    }

    /// Removes the unnamed volumes of removed containers, but for those that may hold a slot's data.
    mutating func leaveVolumes(on node: Int) {
        let gone: [String] = nodes[node].volumeDisk.mounts.keys.filter { nodes[node].containers[$0] == nil }
        var hasLeftSome: Bool = false
        for id in gone.sorted() where nodes[node].volumeDisk.leaveVolumes(of: id) { hasLeftSome = true }
        if hasLeftSome, nodes[node].isUp { reportVolumes(of: node) }
    }
}
