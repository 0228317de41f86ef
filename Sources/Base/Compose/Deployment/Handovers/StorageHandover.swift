import SwarmModel

/// Finds the pruned services whose storage another service takes over.
///
/// They are removed before the rollout. Other pruned services serve until the rollout has succeeded.
enum StorageHandover {
    /// The names of the `pruned` services that write where one of the `deployed` services will write.
    static func predecessors(among pruned: [ServiceSpec], of deployed: [ServiceSpec]) -> [String] {
        let wanted: Set<WritableStorage> = Set(deployed.flatMap(\.writableStorage))
        return pruned.filter { spec in
            spec.writableStorage.contains { held in wanted.contains { held.overlaps($0, ofSameService: false) } }
        }.map(\.name)
    }
}
