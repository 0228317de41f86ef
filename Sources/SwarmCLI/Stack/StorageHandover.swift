import SwarmModel

/// Finds the pruned services whose storage another service takes over.
///
/// They are removed before the rollout. Other pruned services serve until the rollout has succeeded.
enum StorageHandover {
    /// The names of the `pruned` services that write where one of the `deployed` services will write.
    static func predecessors(among pruned: [ServiceSpec], of deployed: [ServiceSpec]) -> [String] {
        let wanted: Set<[Substring]> = Set(deployed.flatMap(writablePaths))
        return pruned.filter { spec in
            writablePaths(of: spec).contains { held in
                wanted.contains { $0.starts(with: held) || held.starts(with: $0) }
            }
        }.map(\.name)
    }

    /// Each mount's type, followed by the components of its source.
    private static func writablePaths(of spec: ServiceSpec) -> [[Substring]] {
        (spec.taskTemplate.containerSpec?.mounts ?? []).compactMap { mount in
            guard mount.readOnly != true, mount.type != "image", let source = mount.source, !source.isEmpty else {
                return nil
            }
            let type: Substring = mount.type == "bind" ? "bind" : "volume"
            return [type] + source.split(separator: "/").filter { $0 != "." }
        }
    }
}
