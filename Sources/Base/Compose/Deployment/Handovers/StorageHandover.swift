import SwarmModel

/// Finds the pruned services whose storage another service takes over.
///
/// They are removed before the rollout. Other pruned services serve until the rollout has succeeded.
enum StorageHandover {
    /// The names of the `pruned` services that write where one of the `deployed` services will write.
    static func predecessors(among pruned: [ServiceSpec], of deployed: [ServiceSpec]) -> [String] {
        let wanted: StorageIndex<WritableStorage> = StorageIndex(deployed.flatMap(\.writableStorage))
        return pruned.filter { $0.writableStorage.contains { wanted.overlaps($0) } }.map(\.name)
    }
}
