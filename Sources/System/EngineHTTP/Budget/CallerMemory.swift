import HostSystem
package import SwarmCore
import Synchronization

/// One caller's share of the ``RequestBudget`` for what the node keeps while a stream or an upgraded connection lasts.
package struct CallerMemory: Sendable {
    /// For work that no client has asked for.
    package static let unlimited = CallerMemory(pool: nil, owner: .admin)
    /// For the layers below a route, which know no request.
    @TaskLocal package static var current = unlimited

    let pool: AsyncPool?
    let owner: PoolOwner

    /// The claim is empty at first.
    package func makeClaim() -> MemoryClaim { MemoryClaim(self) }
}

/// A part of a ``CallerMemory`` that grows and shrinks. It is given back with its last reference.
package final class MemoryClaim: Sendable {
    private static let stepBytes = 16 << 10

    private let memory: CallerMemory
    private let steps = Mutex<[AsyncPool.Place]>([])

    fileprivate init(_ memory: CallerMemory) { self.memory = memory }

    /// It never waits, because those that hold the share may wait for this caller.
    /// - Throws: `.resourceExhausted` if the share is used up. The claim then keeps its size.
    package func resize(to bytes: Int) throws(SwarmError) {
        guard let pool = memory.pool else { return }
        let count = (max(bytes, 0) + Self.stepBytes - 1) / Self.stepBytes
        try steps.withLock { steps throws(SwarmError) in
            var added: [AsyncPool.Place] = []
            while steps.count + added.count < count {
                added.append(try pool.take(for: memory.owner, weight: Self.stepBytes))
            }
            steps += added
            steps.removeLast(steps.count - count)
        }
    }
}

extension Request {
    package var memory: CallerMemory { body.account?.memory ?? .unlimited }
}
