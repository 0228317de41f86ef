package import SwarmCore

/// Assigns clients to tasks by rendezvous hashing: the kernel hashes a client's address to a bucket, and each bucket
/// belongs to the task that scores highest for it.
///
/// The result depends only on the set of tasks, so all nodes agree, also after a restart. A new task takes buckets from
/// the others, and no bucket moves between tasks that stay.
package enum SourceHash {
    package static let buckets: Int = 2048

    /// The task of each bucket; empty without tasks.
    package static func assignment(of backends: [IPv4Address]) -> [IPv4Address] {
        guard let first = backends.first else { return [] }
        return (0..<UInt64(buckets)).map { bucket in
            var (best, highest): (IPv4Address, UInt64) = (first, 0)
            for backend in backends {
                let score: UInt64 = mix(bucket << 32 | UInt64(backend.value))
                if score >= highest { (best, highest) = (backend, score) }
            }
            return best
        }
    }

    /// The finalizer of SplitMix64. Nodes of different releases must agree, so it must never change.
    private static func mix(_ input: UInt64) -> UInt64 {
        var value: UInt64 = input &+ 0x9e37_79b9_7f4a_7c15
        value = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
        value = (value ^ value >> 27) &* 0x94d0_49bb_1331_11eb
        return value ^ value >> 31
    }
}
