import SwarmCore
package import SwarmModel

/// Names one kind of state that a node holds. Each is a table from keys to lists of values.
package struct TableID: Sendable, Hashable, Codable {
    package enum Kind: String, Sendable, Codable {
        /// A manager's objects, with their versions and digests.
        case store
        /// The objects in a node's assignment, with their versions.
        case assignment
        /// The serving addresses of each service in a node's assignment.
        case endpoints
        /// The addresses that the resolver returns for each name.
        case dns
        /// The kernel's backends of each virtual IP.
        case virtualIPs
        /// The kernel's backends of each published port.
        case ports
        /// The kernel's entries for each task and node that is reached through VXLAN.
        case forwarding
        /// The kernel's allow list of each address, and the names that rules know it by.
        case allowLists
        /// The pinning and the quarantine of each local container.
        case bridgePorts
    }

    package var kind: Kind
    /// Empty for the store and the assignment.
    package var network: ObjectID

    package init(_ kind: Kind, network: ObjectID = "") { (self.kind, self.network) = (kind, network) }
}

/// Sums of the rows' hashes, in buckets by key. A node sends only the rows of buckets that differ.
package struct TableDigest: Sendable, Equatable, Codable {
    static let rowsPerBucket = 16

    package var id: TableID
    private(set) var buckets: [UInt64]

    init(_ id: TableID, bucketCount: Int) {
        self.id = id
        buckets = Array(repeating: 0, count: max(1, bucketCount))
    }

    func bucket(of key: String) -> Int { Int(Self.hash(key) % UInt64(max(1, buckets.count))) }

    mutating func add(_ key: String, _ values: [String]) { buckets[bucket(of: key)] &+= Self.hash(key, values) }
    mutating func remove(_ key: String, _ values: [String]) { buckets[bucket(of: key)] &-= Self.hash(key, values) }

    /// A row without values counts as no row.
    private static func hash(_ key: String, _ values: [String]) -> UInt64 {
        values.isEmpty ? 0 : hash(key + "\n" + values.sorted().joined(separator: "\n"))
    }

    private static func hash(_ text: String) -> UInt64 { Packed.digest(of: Array(text.utf8)[...]) }
}

/// A table as a node found it.
package struct ObservedTable: Sendable, Equatable {
    package var rows: [String: [String]]
    /// Keys whose values could not be read.
    package var unknownKeys: Set<String> = []
    /// Why nothing could be read.
    package var error: String?

    package init(_ rows: [String: [String]] = [:]) { self.rows = rows }

    package init(error: String) { (rows, self.error) = ([:], error) }

    /// Returns the buckets that differ from the digest, and takes their rows from `rowBudget`.
    package func report(against expected: TableDigest, rowBudget: inout Int) -> TableReport {
        var report = TableReport(id: expected.id, error: error)
        guard error == nil else { return report }
        var digest = TableDigest(expected.id, bucketCount: expected.buckets.count)
        var keys: [Int: [String]] = [:]
        for (key, values) in rows where !values.isEmpty {
            digest.add(key, values)
            keys[digest.bucket(of: key), default: []].append(key)
        }
        for (bucket, sum) in expected.buckets.enumerated() where digest.buckets[bucket] != sum {
            let differing = keys[bucket] ?? []
            guard differing.count <= rowBudget else {
                report.isPartial = true
                continue
            }
            rowBudget -= differing.count
            report.buckets.insert(bucket)
            for key in differing { report.rows[key] = rows[key]?.sorted() }
        }
        report.unknownKeys = unknownKeys
        return report
    }
}

/// The part of a node's table that differs from the expected digest.
package struct TableReport: Sendable, Equatable, Codable {
    var id: TableID
    var error: String?
    var buckets: Set<Int> = []
    /// All rows of those buckets.
    var rows: [String: [String]] = [:]
    var unknownKeys: Set<String> = []
    /// More buckets differ than were sent.
    var isPartial = false
}
