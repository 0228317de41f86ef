package import Execution
import FoundationEssentials
import Glibc
import HostSystem
import Ports
package import SwarmCore
package import SwarmModel

/// The files that tie a node's volumes to the swarm's records, and the copies that no container sees.
///
///     NAME/copy.json                      the marker, beside `_data`
///     .copies/incoming/OPERATION/NAME/    a volume that a move or a restore fills; `complete` when it is
///     .copies/old/ID/                     a volume that was set aside, with `old.json`
///     .copies/removed/NAME                the marker of a volume that a user has removed
///     .copies/left/                       see ``LeftVolumes``
///     .copies/trash/                      what is being deleted
///
/// All are on the volumes' file system, so each step is one rename, and can be repeated after a crash. The calls block,
/// and those that change something must not overlap.
package struct VolumeCopies: Sendable {
    private struct OldRecord: Codable {
        var name: String
        var setAsideAt: Timestamp
        var expiresAt: Timestamp?
    }

    /// How long the copy that a move leaves behind is kept.
    private static let movedCopyLifetime: Duration = .seconds(24 * 3600)

    let volumes: LocalVolumes
    private var root: String { volumes.directory + "/.copies" }
    private func directory(of name: String) -> String { volumes.directory + "/" + name }
    private func directory(of name: String, stagedBy operation: ObjectID) -> String {
        "\(root)/incoming/\(operation)/\(name)"
    }

    package var left: LeftVolumes { LeftVolumes(volumes: volumes) }
    package var backupDirectory: String { root + "/backups" }
    package func dataPath(of name: String) -> String { directory(of: name) + "/_data" }

    // MARK: Reading

    /// Whether the name stands for data elsewhere: a mount, or a link that an admin has put in its place.
    ///
    /// A tracked copy that an admin has taken to another disk is still that copy. If it is empty, that disk may be
    /// absent.
    package func isExternal(_ name: String) -> Bool {
        if volumes.isMount(name) { return true }
        guard leadsElsewhere(name) else { return false }
        let marker: VolumeMarker? = read(directory(of: name) + "/copy.json")
        return marker?.hasStarted != true || list(dataPath(of: name)).allSatisfy { $0 == "lost+found" }
    }

    func leadsElsewhere(_ name: String) -> Bool {
        MountTable.contains(dataPath(of: name))
            || [directory(of: name), dataPath(of: name)].contains {
                (try? FileManager.default.destinationOfSymbolicLink(atPath: $0)) != nil
            }
    }

    /// A marker that cannot be read counts too.
    func hasMarker(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: directory(of: name) + "/copy.json")
    }

    package func state(of name: String) -> LocalCopy {
        var state = LocalCopy()
        (state.marker, state.exists) = (read(directory(of: name) + "/copy.json"), volumes.exists(name))
        state.removed = (read("\(root)/removed/\(name)") as VolumeMarker?)?.copy.id
        state.staged = Set(list(root + "/incoming").filter { isStaged(name, by: $0) })
        return state
    }

    /// Empty if the node has no such volume.
    package func labels(of name: String) -> [String: String] { volumes.info(name)?.labels ?? [:] }

    /// Everything but the steps and the external names.
    package func report(at now: Timestamp, clock: SteadyClock = SteadyClock()) throws(SwarmError) -> VolumeReport {
        var report = VolumeReport()
        // A listing that fails must not read as "all volumes are gone".
        for name in try Directory.names(in: volumes.directory) {
            guard let marker: VolumeMarker = read(directory(of: name) + "/copy.json"), marker.hasStarted,
                let info = volumes.info(name), !isExternal(name), report.held.count < TrackedVolume.maximumCount
            else { continue }
            report.held[name] = VolumeReport.Held(marker.copy, stack: info.labels[StackLabel.namespace])
        }
        report.staged = list(root + "/incoming")
        for name in list(root + "/removed") { report.removed[name] = state(of: name).removed ?? "" }
        let moved: [VolumeInventory.OldCopy] = oldCopies().filter { $0.expiresAt != nil }
        report.expired = Set(moved.filter { Self.hasExpired($0, at: now, clock) }.map(\.name)).sorted()
        report.moved = moved.isEmpty ? nil : Set(moved.map(\.name)).sorted()
        return report
    }

    /// Whether a copy that a move has left behind was kept for long enough.
    package static func hasExpired(_ copy: VolumeInventory.OldCopy, at now: Timestamp, _ clock: SteadyClock) -> Bool {
        guard let end = copy.expiresAt else { return false }
        return clock.start(of: movedCopyLifetime, dated: end + (.zero - movedCopyLifetime)) + movedCopyLifetime <= now
    }

    /// The named volumes, or else all that have a marker.
    package func inventory(of names: [String]?) -> [VolumeInventory.Volume] {
        (names ?? list(volumes.directory)).compactMap { name in
            guard let info = volumes.info(name), !isExternal(name) else { return nil }
            let marker: VolumeMarker? = read(directory(of: name) + "/copy.json")
            guard marker != nil || names != nil else { return nil }
            return VolumeInventory.Volume(
                name: name, copy: marker?.copy, stack: info.labels[StackLabel.namespace], isEmpty: isEmpty(name))
        }
    }

    package func oldCopies() -> [VolumeInventory.OldCopy] {
        list(root + "/old").compactMap { id in
            let path: String = "\(root)/old/\(id)"
            guard let record: OldRecord = read(path + "/old.json") else { return nil }
            var copy = VolumeInventory.OldCopy(
                id: id, name: record.name, setAsideAt: record.setAsideAt, path: path + "/_data")
            copy.expiresAt = record.expiresAt
            copy.generation = (read(path + "/copy.json") as VolumeMarker?)?.copy.generation
            let labels: [String: String] = (read(path + "/volume.json") as VolumeRecord?)?.labels ?? [:]
            copy.stack = labels[StackLabel.namespace]
            copy.service = labels[SlotLabels.service]
            copy.slot = labels[SlotLabels.slot].flatMap { Int($0) }
            copy.mountPath = labels[SlotLabels.path]
            return copy
        }
    }

    // MARK: Claims

    /// Makes the claimed copy the node's volume of that name, or throws why it has none.
    ///
    /// `isStarting` records that it may have data from now on.
    package func satisfy(_ claim: VolumeClaim, isStarting: Bool, at now: Timestamp) throws(SwarmError) {
        let name: String = claim.name
        try LocalVolumes.checkName(name)
        try bringBack(for: claim)
        let state: LocalCopy = state(of: name)
        var marker = VolumeMarker(copy: claim.copy, hasStarted: isStarting)
        switch state.step(for: claim) {
        case .use: guard isStarting, state.marker?.hasStarted == false else { return }
        case .mark: break
        case .replaceWithNew: try setAside(name, wasMoved: false, at: now)
        case .replaceWithStaged:
            let staged: String = directory(of: name, stagedBy: claim.copy.id)
            marker.hasStarted = true
            try write(marker, to: staged + "/copy.json")
            try setAside(name, wasMoved: false, at: now)
            try move(staged, to: directory(of: name))
            unsafe unlink(directory(of: name) + "/complete")
            return forgetRemoval(of: name)
        case .refuse(let reason):
            throw SwarmError(
                .failedPrecondition,
                "volume \(name) \(reason), so the task was not started. See `swarmctl volume status \(name)`")
        }
        try Directory.make(directory(of: name))
        try write(marker, to: directory(of: name) + "/copy.json")
        forgetRemoval(of: name)
    }

    /// The swarm may claim a task's unnamed volume after the node has made an old copy of it.
    package func bringBack(for claim: VolumeClaim) throws(SwarmError) {
        guard claim.path != nil, claim.namedVolume == nil, claim.origin == .existing, !volumes.exists(claim.name),
            let copy = oldCopies().first(where: { $0.name == claim.name && $0.generation == nil })
        else { return }
        try discard(directory(of: claim.name))
        try move("\(root)/old/\(copy.id)", to: directory(of: claim.name))
        unsafe unlink(directory(of: claim.name) + "/old.json")
    }

    /// Whether the node has a plain volume with the first name, and none with the second.
    package func canRename(_ old: String, to new: String) -> Bool {
        [old, new].allSatisfy(LocalVolumes.isValidName) && volumes.exists(old) && !volumes.exists(new)
            && !isExternal(old)
    }

    /// The volume loses its marker, which belongs to the old name.
    func rename(_ old: String, to new: String) throws(SwarmError) {
        try discard(directory(of: new))
        unsafe unlink(directory(of: old) + "/copy.json")
        try move(directory(of: old), to: directory(of: new))
    }

    /// Makes an old copy of a volume that a removed task has left, unless the swarm has claimed it since.
    package func settle(left name: String, as kind: LeftVolumes.Kind, at now: Timestamp) throws(SwarmError) {
        if !hasMarker(name) { try setAside(name, wasMoved: kind == .cache, at: now) }
        left.forget(name)
    }

    /// Takes the volume out of the containers' sight. Only a copy that a move has carried on expires, and a cache's.
    package func setAside(_ name: String, wasMoved: Bool, at now: Timestamp) throws(SwarmError) {
        guard FileManager.default.fileExists(atPath: directory(of: name)) else { return }
        guard !isEmpty(name) else { return try discard(directory(of: name)) }
        // What lies on an admin's own disk may be shared with the new copy.
        let expires: Bool = wasMoved && !leadsElsewhere(name)
        let record = OldRecord(name: name, setAsideAt: now, expiresAt: expires ? now + Self.movedCopyLifetime : nil)
        try write(record, to: directory(of: name) + "/old.json")
        try move(directory(of: name), to: "\(root)/old/\(Self.randomName())")
    }

    /// Remembers that a user has removed the volume, which tells it from a lost one.
    func noteRemoval(of name: String) {
        let marker: String = directory(of: name) + "/copy.json"
        if FileManager.default.fileExists(atPath: marker) { try? move(marker, to: "\(root)/removed/\(name)") }
    }

    package func forgetRemoval(of name: String) {
        if LocalVolumes.isValidName(name) { unsafe unlink("\(root)/removed/\(name)") }
    }

    // MARK: Staging

    /// Returns the path for the data, which exists only if an earlier pass has created it.
    package func prepareStaging(of name: String, by operation: ObjectID) throws(SwarmError) -> String {
        try LocalVolumes.checkName(name)
        try LocalVolumes.checkName(operation)
        try makeDirectory(directory(of: name, stagedBy: operation))
        return directory(of: name, stagedBy: operation) + "/_data"
    }

    /// The caller has written the data to the disk.
    package func completeStaging(of name: String, by operation: ObjectID, labels: [String: String]) throws(SwarmError) {
        let staged: String = directory(of: name, stagedBy: operation)
        try write(VolumeRecord(labels: labels, options: [:]), to: staged + "/volume.json")
        try ProtectedRecord.write(Data(), to: staged + "/complete")
    }

    package func isStaged(_ name: String, by operation: ObjectID) -> Bool {
        FileManager.default.fileExists(atPath: directory(of: name, stagedBy: operation) + "/complete")
    }

    package func discardStaging(by operation: ObjectID) throws(SwarmError) {
        try discard("\(root)/incoming/\(operation)")
    }

    package func discardOldCopy(_ copy: VolumeInventory.OldCopy) throws(SwarmError) {
        try discard("\(root)/old/\(copy.id)")
    }

    /// May take long, and may overlap with other calls.
    package func emptyTrash() {
        for name in list(root + "/trash") { try? FileManager.default.removeItem(atPath: "\(root)/trash/\(name)") }
    }

    // MARK: Files

    /// A directory that cannot be read may hold anything.
    func isEmpty(_ name: String) -> Bool {
        !volumes.exists(name) || (try? Directory.names(in: dataPath(of: name)))?.isEmpty == true
    }

    private func list(_ path: String) -> [String] { ((try? Directory.names(in: path)) ?? []).sorted() }

    private func read<Value: Decodable>(_ path: String) -> Value? {
        FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(Value.self, from: $0) }
    }

    private func write(_ value: some Encodable, to path: String) throws(SwarmError) {
        guard let bytes = try? JSONEncoder().encode(Versioned(value)) else {
            throw SwarmError(.internal, "cannot encode \(path)")
        }
        try ProtectedRecord.write(bytes, to: path)
    }

    private func discard(_ path: String) throws(SwarmError) {
        if FileManager.default.fileExists(atPath: path) { try move(path, to: "\(root)/trash/\(Self.randomName())") }
    }

    private func move(_ source: String, to destination: String) throws(SwarmError) {
        try makeDirectory(Self.parent(of: destination))
        guard unsafe Glibc.rename(source, destination) == 0 else {
            throw SwarmError(
                .resourceExhausted, "cannot rename \(source) to \(destination): \(SystemError(errno))")
        }
        try DiskSync.name(of: destination)
        try DiskSync.name(of: source)
    }

    private func makeDirectory(_ path: String) throws(SwarmError) {
        unsafe mkdir(root, 0o700)
        try Directory.make(path)
    }

    private static func parent(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)])
    }

    private static func randomName() -> String { String(Identifier.hexadecimal(.random(in: 0 ... .max)).suffix(12)) }
}

extension ContainerdRuntimeService {
    package nonisolated var volumeCopies: VolumeCopies { VolumeCopies(volumes: localVolumes) }
}
