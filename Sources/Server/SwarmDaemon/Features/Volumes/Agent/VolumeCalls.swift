import ContainerdRuntime
import SwarmModel

/// The calls between nodes about tracked volumes.
enum VolumeCalls {
    struct InventoryQuery: Codable, Sendable {
        /// Nil asks for all tracked volumes and old copies. A named volume is listed even if it is not tracked.
        var names: [String]?
        var measures: Bool
    }

    struct OldCopyName: Codable, Sendable {
        var volume: String
        var id: String
    }

    struct Wake: Codable, Sendable {}

    /// The manager records the report, and answers from the state after that.
    static let report = NodeCall<StoredNode, VolumeReport, VolumeOrders>(
        "volumes.report", isSlow: true, request: .json(maximumBytes: 2 << 20), response: .json)
    /// Of these volumes of the caller, those that a service names.
    static let named = NodeCall<StoredNode, [String], [String]>("volumes.named")
    /// Of these names, those whose data is on another node than the caller.
    static let homes = NodeCall<StoredNode, [String], [TwinCheck.Home]>("volumes.homes")
    /// What keeps the caller from leaving the swarm.
    static let leftBehind = NodeCall<StoredNode, Wake, [String]>("volumes.left-behind")
    /// Of these names, those that have options or a plugin. The value says whether a server or a plugin has the data.
    static let mounts = NodeCall<AnyManager, [String], [String: Bool]>(
        "nodes.volumes.mounts", isSlow: true, request: .json, response: .json)
    /// Of these paths of the node, those that hold something.
    static let filledPaths = NodeCall<AnyManager, [String], [FilledPath]>(
        "nodes.volumes.paths", isSlow: true, request: .json(maximumBytes: 2 << 20), response: .json)
    /// Makes a node report now, because its orders have changed.
    static let wake = NodeCall<AnyManager, Wake, Wake>("nodes.volumes.wake")
    static let inventory = NodeCall<AnyManager, InventoryQuery, VolumeInventory>(
        "nodes.volumes.list", isSlow: true, request: .json, response: .json)
    /// Deletes an old copy. The response is false if the node has no such copy.
    static let discard = NodeCall<AnyManager, OldCopyName, Bool>(
        "nodes.volumes.discard", isSlow: true, request: .json, response: .json)
}
