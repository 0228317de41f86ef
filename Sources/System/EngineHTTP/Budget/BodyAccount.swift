import HostSystem
import NIOHTTP1
import SwarmCore
import Synchronization

/// The place of one request's body in the ``RequestBudget``, from its arrival until its handler returns.
final class BodyAccount: Sendable {
    private let budget: RequestBudget
    private let owner: PoolOwner
    private let place = Mutex<AsyncPool.Place?>(nil)

    init(_ budget: RequestBudget, owner: PoolOwner) { (self.budget, self.owner) = (budget, owner) }

    var memory: CallerMemory { CallerMemory(pool: budget.held, owner: owner) }

    /// Waits for room for the whole body, so that half-read bodies never wait for each other.
    func willReceive(_ bytes: Int) async throws(APIError) { try await move(to: budget.arriving, weight: bytes) }

    /// Leaves a quarter of the share to the calls that the request's own operation makes.
    func willDecode(_ bytes: Int, weight: Int) async throws(APIError) {
        let cost: Int = 5 * bytes + weight
        guard cost > RequestBudget.freeBytes else { return close() }
        try await move(to: budget.decoded, weight: min(cost, budget.decoded.limits.share(of: owner) / 4 * 3))
    }

    func close() { place.withLock { $0.take() }?.release() }

    private func move(to pool: AsyncPool, weight: Int) async throws(APIError) {
        let next: AsyncPool.Place
        do { next = try await pool.wait(for: owner, weight: weight) } catch { throw APIError(crowded: error) }
        close()
        place.withLock { $0 = next }
    }
}
