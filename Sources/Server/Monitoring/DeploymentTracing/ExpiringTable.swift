import SwarmCore
import SwarmModel

/// Values by object ID, each with an expiry. A full table discards the quarter that expires first.
struct ExpiringTable<Value: Sendable>: Sendable {
    static var capacity: Int { 2048 }

    private var entries: [ObjectID: (value: Value, expiry: Timestamp)] = [:]
    /// No entry expires before this time.
    private var firstExpiry: Timestamp?

    var isEmpty: Bool { entries.isEmpty }
    var values: some Sequence<Value> { entries.values.lazy.map(\.value) }

    subscript(id: ObjectID) -> Value? { entries[id]?.value }

    mutating func set(_ value: Value, for id: ObjectID, until expiry: Timestamp) {
        if entries.count >= Self.capacity, entries[id] == nil {
            for old in entries.sorted(by: { $0.value.expiry < $1.value.expiry }).prefix(Self.capacity / 4) {
                entries[old.key] = nil
            }
        }
        entries[id] = (value, expiry)
        firstExpiry = min(firstExpiry ?? expiry, expiry)
    }

    /// Keeps the entry's expiry. Does nothing if there is no entry.
    mutating func update(_ id: ObjectID, to value: Value) { entries[id]?.value = value }

    mutating func shorten(_ id: ObjectID, to expiry: Timestamp) {
        if let entry = entries[id], expiry < entry.expiry { set(entry.value, for: id, until: expiry) }
    }

    mutating func remove(_ id: ObjectID) { entries[id] = nil }

    mutating func removeExpired(at now: Timestamp) {
        guard let first = firstExpiry, first <= now else { return }
        entries = entries.filter { $0.value.expiry > now }
        firstExpiry = entries.values.lazy.map(\.expiry).min()
    }
}
