import SwarmCore
import Testing

@Suite struct SharedPoolTests {
    private static let limits = PoolLimits(
        "backups", places: 5, share: 2, reserved: 1, queue: 3, wait: .seconds(10), hold: .seconds(60))
    private let shop = PoolOwner(stack: "shop")
    private let blog = PoolOwner(stack: "blog")
    private let wiki = PoolOwner(stack: "wiki")

    @Test func `a stack gets only its share, and an admin finds room in a full pool`() {
        var pool = SharedPool<Int>(Self.limits)
        let owners: [PoolOwner] = [shop, shop, shop, blog, blog, wiki, .admin, .admin]
        let causes: [PoolWait.Cause?] = owners.enumerated().map { pool.take($0, for: $1)?.cause }
        #expect(causes == [nil, nil, .ownShare, nil, nil, .wholePool, nil, .wholePool])
    }

    @Test func `tokens with overlapping stacks have one share`() {
        var pool = SharedPool<Int>(Self.limits)
        let owners: [PoolOwner] = ["a", "b", "c"].map { PoolOwner.stacks([$0, "shop"]) } + [shop, blog]
        let causes: [PoolWait.Cause?] = owners.enumerated().map { pool.take($0, for: $1)?.cause }
        #expect(causes == [nil, nil, .ownShare, .ownShare, nil])
    }

    @Test func `a free place goes to who holds least, and then to the oldest claim`() {
        var pool = SharedPool<Int>(Self.limits)
        let owners: [PoolOwner] = [shop, shop, blog, blog, shop, wiki, .noStack]
        for (id, owner) in owners.enumerated() { _ = pool.claim(id, for: owner) }
        let served: [[Int]] = [0, 2, 3].map { pool.release($0) }
        #expect(served == [[5], [6], [4]])
    }

    @Test func `a wait has a position and a bound, and names no other stack`() {
        var pool = SharedPool<Int>(Self.limits)
        for (id, owner) in [shop, shop, blog, blog, shop, shop, shop, wiki].enumerated() {
            _ = pool.claim(id, for: owner)
        }
        #expect(
            pool.wait(of: 5)?.description
                == "waiting for its turn: backups are limited to 2 at a time for stack shop (number 2 in line)")
        #expect(
            pool.wait(of: 7)?.description
                == "waiting for its turn: backups are limited to 4 at a time for all stacks together")
        _ = pool.claim(8, for: shop)
        #expect(pool.wait(of: 8) == nil && !pool.holds(8))
    }

    @Test(arguments: 1...40) func `any sequence keeps the limits, and serves every waiter`(seed: Int) {
        var random = SeededGenerator(seed: UInt64(seed))
        let share: Int = .random(in: 1...6, using: &random)
        let limits = PoolLimits("jobs", places: 2 * share + 2, share: share, reserved: 2, queue: 4, hold: nil)
        let owners: [PoolOwner] = [shop, blog, wiki, .stacks(["blog", "shop"]), .noStack, .admin]
        var pool = SharedPool<Int>(limits)
        var live: [(id: Int, owner: PoolOwner, weight: Int)] = []
        for id in 0..<200 {
            if live.isEmpty || Int.random(in: 0..<5, using: &random) < 3 {
                let owner: PoolOwner = owners.randomElement(using: &random) ?? shop
                let weight: Int = seed % 2 == 0 ? 1 : [1, 2, 3, .max].randomElement(using: &random) ?? 1
                if case .refused = pool.claim(id, for: owner, weight: weight) { continue }
                live.append((id, owner, min(weight, limits.share(of: owner))))
            } else {
                pool.release(live.remove(at: .random(in: live.indices, using: &random)).id)
            }
            let held = live.filter { pool.holds($0.id) }
            func weight(_ counts: (PoolOwner) -> Bool) -> Int {
                held.filter { counts($0.owner) }.reduce(0) { $0 + $1.weight }
            }
            #expect(weight { _ in true } == pool.used && pool.used <= limits.places)
            #expect(weight { $0 != .admin } <= limits.places - limits.reserved)
            #expect(weight { $0 == shop || $0 == owners[3] } <= share)
            #expect(pool.waits.count == live.count - held.count)
            #expect(pool.waits.values.allSatisfy { $0.position <= limits.queue })
            if seed % 2 == 0, pool.waits.values.contains(where: { $0.cause == .wholePool }) {
                #expect(pool.used >= limits.places - limits.reserved, "no place is idle")
            }
        }
        while let index = live.firstIndex(where: { pool.holds($0.id) }) { pool.release(live.remove(at: index).id) }
        #expect(live.isEmpty && pool.isEmpty && pool.used == 0)
    }
}
