import HostSystem
import NIOHTTP1
import SwarmCore

/// What the callers of all API addresses may make one daemon hold at a time.
package final class RequestBudget: Sendable {
    /// A body, its decoding or a response below this size needs no place: the limit on connections bounds those.
    static let freeBytes: Int = 64 << 10

    /// Admins need no place here, so the reserve is what the others leave of a listener's limit.
    let connections: AsyncPool
    let arriving = AsyncPool(
        PoolLimits(
            "request bodies that this node is receiving", unit: .bytes, places: 96 << 20, share: 32 << 20,
            reserved: 24 << 20, queue: 512, wait: .seconds(30), hold: nil))
    let decoded = AsyncPool(
        PoolLimits(
            "decoded requests in this node's memory", unit: .bytes, places: 176 << 20, share: 64 << 20,
            reserved: 48 << 20, queue: 512, wait: .seconds(30), hold: nil))
    /// Admins need no place here.
    let unread = AsyncPool(
        PoolLimits(
            "responses that their clients have not read", unit: .bytes, places: 80 << 20, share: 32 << 20, reserved: 0,
            hold: .seconds(300)))
    let held = AsyncPool(
        PoolLimits(
            "calls of builds and lines of logs in this node's memory", unit: .bytes, places: 208 << 20, share: 64 << 20,
            reserved: 64 << 20, adminShare: 128 << 20, hold: nil))

    package init(clients: Int? = nil) {
        let places: Int = clients ?? ClientLimit.current
        connections = AsyncPool(
            PoolLimits(
                "API connections to this node", places: places, share: min(512, places / 3), reserved: places / 4,
                hold: nil))
    }
}

extension APIError {
    /// For a caller that has got no place in a pool.
    init(crowded error: SwarmError) { self.init(.serviceUnavailable, error.message) }
}
