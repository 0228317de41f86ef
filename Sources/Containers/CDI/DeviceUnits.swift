import SwarmModel

/// Finds the hardware behind the names of one kind. CDI does not say which names overlap, but their edits show it.
enum DeviceUnits {
    /// Names with the same device nodes.
    private struct Group {
        let footprint: Set<String>
        var names: [String]

        /// A UUID rather than an index, which can pass to another device when the file is generated again.
        var mainName: String { names.reduce("") { $1.count > $0.count ? $1 : $0 } }

        /// A partition has the nodes of its GPU and more, or is named `GPU:PARTITION` and has one of them.
        func isDivided(into part: Group) -> Bool {
            footprint.isStrictSubset(of: part.footprint)
                || footprint != part.footprint && !footprint.isDisjoint(with: part.footprint)
                    && names.contains { name in part.names.contains { $0.hasPrefix(name + ":") } }
        }
    }

    /// The units of each name. Devices that only share some nodes, such as a driver's control node, stay separate.
    static func find(_ devices: [CDIFile.Device]) -> [String: [String]] {
        var groups: [Group] = []
        for device in devices where device.name != DeviceClaim.all || devices.count == 1 {
            let footprint: Set<String> = footprint(of: device.edits)
            if let index = groups.firstIndex(where: { $0.footprint == footprint }) {
                groups[index].names.append(device.name)
            } else {
                groups.append(Group(footprint: footprint, names: [device.name]))
            }
        }
        func members(of group: Group) -> [Group] { groups.filter { $0.footprint.isStrictSubset(of: group.footprint) } }
        // A bundle contains several devices of which none contains all the others.
        func isBundle(_ group: Group) -> Bool {
            let members: [Group] = members(of: group)
            guard let largest = members.max(by: { $0.footprint.count < $1.footprint.count }) else { return false }
            return members.contains { !$0.footprint.isSubset(of: largest.footprint) }
        }
        let single: [Group] = groups.filter { !isBundle($0) }
        let units: [Group] = single.filter { group in !single.contains(where: group.isDivided) }
        var result: [String: [String]] = [DeviceClaim.all: units.map(\.mainName)]
        for group in groups {
            let wholes: [Group] = isBundle(group) ? members(of: group) : [group]
            let parts: [Group] = units.filter { unit in
                unit.footprint.isSubset(of: group.footprint)
                    || wholes.contains { whole in
                        // A member that is only what the bundle's devices have in common adds nothing.
                        whole.isDivided(into: unit)
                            && !wholes.contains { whole.footprint.isStrictSubset(of: $0.footprint) }
                    }
            }
            for name in group.names { result[name] = parts.map(\.mainName) }
        }
        return result
    }

    private static func footprint(of edits: ContainerEdits) -> Set<String> {
        guard edits.nodes.isEmpty else { return Set(edits.nodes.map { "\($0.hostPath):\($0.path)" }) }
        let (mounts, hooks): ([String], [String]) = (edits.mounts.map { "\($0)" }, edits.hooks.map { "\($0)" })
        return Set(edits.environment + mounts + hooks + edits.groups.map { "\($0)" } + edits.unsupported)
    }
}
