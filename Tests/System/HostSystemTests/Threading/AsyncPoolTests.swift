import HostSystem
import SwarmCore
import Testing

@Suite struct AsyncPoolTests {
    private let shop = PoolOwner(stack: "shop")

    private func pool(wait: Duration = .seconds(60), hold: Duration? = nil) -> AsyncPool {
        AsyncPool(PoolLimits("backups", places: 3, share: 1, reserved: 1, queue: 2, wait: wait, hold: hold))
    }

    @Test(arguments: [false, true]) func `a waiter is told why, until it is served or cancelled`(cancels: Bool)
        async throws
    {
        let pool: AsyncPool = pool()
        let first: AsyncPool.Place = try pool.take(for: shop)
        let (reasons, sink) = AsyncStream<PoolWait.Cause?>.makeStream()
        let waiter = Task { [shop] in
            defer { sink.finish() }
            return try? await pool.run(for: shop, onWait: { sink.yield($0?.cause) }, { 7 })
        }
        var told: [PoolWait.Cause?] = []
        for await reason in reasons {
            told.append(reason)
            if cancels { waiter.cancel() } else { first.release() }
        }
        #expect(await waiter.value == (cancels ? nil : 7))
        #expect(told == (cancels ? [.ownShare] : [.ownShare, nil]))
        first.release()
        #expect(pool.used == 0)
    }

    @Test func `a wait ends at its deadline`() async throws {
        let pool: AsyncPool = pool(wait: .milliseconds(1))
        let first: AsyncPool.Place = try pool.take(for: shop)
        await #expect(throws: SwarmError(.resourceExhausted, "")) { _ = try await pool.wait(for: shop) }
        first.release()
        #expect(pool.used == 0)
    }

    @Test func `work is cancelled at the deadline for holding`() async {
        let pool: AsyncPool = pool(hold: .milliseconds(1))
        await #expect(throws: SwarmError(.deadlineExceeded, "")) {
            try await pool.run(for: shop) { () async throws(SwarmError) in
                do { try await Task.sleep(for: .seconds(60)) } catch { throw SwarmError(.unavailable, "cancelled") }
            }
        }
        #expect(pool.used == 0)
    }
}
