import Store
import SwarmCore
import SwarmModel

/// Keeps a container, or `volume create`, from making an empty volume under the name of data on another node.
struct TwinCheck: Sendable {
    /// Another node's current copy.
    struct Home: Sendable, Equatable, Codable {
        var name: String
        var hostname: String
        var copy: VolumeCopy
        /// Its node is down or has been removed.
        var isLost: Bool
    }

    /// What this node has under the names.
    let inventory: VolumeInventory
    /// It is nil if no manager has answered.
    let homes: [Home]?

    /// Of these names, those whose data is not on the node. A name that has a copy on each node has no home.
    static func homes(of names: [String], beside node: Node, in store: ObjectStore) -> [Home] {
        names.compactMap { name in
            guard let record = store.volumes[name], record.hasData, record.node != node.id, !record.isExternal,
                !record.isMissing, !store.volumes.isPerNode(name)
            else { return nil }
            let hasOwnCopy: Bool = record.separateServices.compactMap(store.services.named).contains {
                node.satisfies($0.spec.taskTemplate.placement) && store.isSeparate($0, from: record)
            }
            let home = Home(name: name, hostname: record.hostname, copy: record.copy, isLost: store.isLost(record))
            return hasOwnCopy ? nil : home
        }
    }

    /// The named local volumes that the mounts would get as plain directories, and whether one of them writes there.
    static func names(in mounts: [Mount]) -> [String: Bool] {
        var found: [String: Bool] = [:]
        for mount in mounts where mount.isLocalVolume && mount.volumeOptions?.driverConfig?.options?.isEmpty != false {
            guard let name = mount.source, TrackedVolume.isValidName(name) else { continue }
            found[name] = found[name] == true || mount.readOnly != true
        }
        return found
    }

    /// Whether the node has data under the name that no record can show to be out of date.
    static func isOwn(_ volume: VolumeInventory.Volume) -> Bool { volume.copy == nil && !volume.isEmpty }

    /// `mayFill` says that the caller can write to the volume, and so may be making a copy for `volume adopt`.
    func refusal(of name: String, mayFill: Bool) -> SwarmError? {
        let local: VolumeInventory.Volume? = inventory.volumes.first { $0.name == name }
        guard let homes else { return local?.copy == nil && local?.isEmpty != false ? refusal(ofMoved: name) : nil }
        guard let home = homes.first(where: { $0.name == name }) else { return nil }
        let hasFiles: Bool = local?.isEmpty == false
        guard !home.isLost else {
            guard !mayFill, !hasFiles else { return nil }
            return SwarmError(
                .conflict,
                "volume \(name) has its data on node \(home.hostname), which is down or was removed, and would be "
                    + "empty here. Bring that node back, or see the choices in `swarmctl volume status \(name)`")
        }
        let isOutdated: Bool =
            local?.copy.map { $0.lineage == home.copy.lineage && $0.generation < home.copy.generation } ?? false
        guard isOutdated || !hasFiles else { return nil }
        return SwarmError(
            .conflict,
            "volume \(name) has its data on node \(home.hostname), and would be \(hasFiles ? "out of date" : "empty") "
                + "here. Run the command on that node, use `swarmctl service run SERVICE COMMAND`, or bring the data "
                + "here with `swarmctl volume move --node NODE \(name)`. For other data, choose another name")
    }

    /// Only the copy that a move leaves behind expires.
    private func refusal(ofMoved name: String) -> SwarmError? {
        guard let old = inventory.oldCopies.first(where: { $0.name == name && $0.expiresAt != nil }) else { return nil }
        return SwarmError(
            .conflict,
            "volume \(name) has moved to another node, and would be empty here. Run the command on the node that "
                + "`swarmctl volume status \(name)` shows, or use `swarmctl service run SERVICE COMMAND`. To use the "
                + "name for other data, first run `swarmctl volume discard --copy \(old.id) \(name)`")
    }
}
