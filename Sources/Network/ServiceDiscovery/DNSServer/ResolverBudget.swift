import NameService
import Synchronization

/// What the containers of a node may make its resolver hold at a time.
struct ResolverBudget: Sendable {
    /// Queries that wait for an upstream server.
    let forwarded: ElasticPool
    /// Clients' TCP connections.
    let connections = ElasticPool(places: 512, guaranteed: 16)
    /// The bytes of responses over TCP that have not arrived in full, or that their client has not read.
    let responses = ElasticPool(places: 16 << 20, guaranteed: 256 << 10)

    init(forwardedQueries: Int) {
        forwarded = ElasticPool(places: forwardedQueries, guaranteed: forwardedQueries / 128)
    }
}

/// ``ElasticShares`` for any thread.
final class ElasticPool: Sendable {
    /// It is given back with its last reference at the latest.
    final class Place: Sendable {
        private let pool: ElasticPool
        private let caller: ElasticShares.Caller
        private let weight: Atomic<Int>

        fileprivate init(_ pool: ElasticPool, _ caller: ElasticShares.Caller, weight: Int) {
            (self.pool, self.caller) = (pool, caller)
            self.weight = Atomic(weight)
        }

        deinit { release() }

        func release() {
            let held = weight.exchange(0, ordering: .relaxed)
            if held > 0 { pool.shares.withLock { $0.add(-held, for: caller) } }
        }
    }

    private let shares: Mutex<ElasticShares>

    init(places: Int, guaranteed: Int) { shares = Mutex(ElasticShares(places: places, guaranteed: guaranteed)) }

    func hasRoom(for caller: ElasticShares.Caller) -> Bool { shares.withLock { $0.hasRoom(for: caller) } }

    /// Nil if the caller has used up its share.
    func take(for caller: ElasticShares.Caller, weight: Int = 1) -> Place? {
        let isTaken = shares.withLock { shares in
            guard shares.hasRoom(for: caller, weight: weight) else { return false }
            shares.add(weight, for: caller)
            return true
        }
        return isTaken ? Place(self, caller, weight: weight) : nil
    }

    /// Counts something that exists already.
    func force(for caller: ElasticShares.Caller) -> Place {
        shares.withLock { $0.add(1, for: caller) }
        return Place(self, caller, weight: 1)
    }
}
