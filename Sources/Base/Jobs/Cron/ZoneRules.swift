package import SwarmCore

/// A stretch of time with one offset from UTC. All values are seconds.
struct ZonePeriod: Equatable {
    var start: Int64?
    var end: Int64?
    var offset: Int64
}

/// The offsets of a time zone, as data. A job stores its rules, so every manager computes the same instants.
package struct ZoneRules: Sendable, Equatable, Codable {
    package static let utc = ZoneRules(name: "UTC", changes: [], offsets: [0])

    package let name: String
    /// The release of the time zone database, such as `2025b`. Releases sort as text.
    package var release: String?
    /// Ascending seconds since 1970.
    var changes: [Int64]
    /// The offset before the first change, and after each one.
    var offsets: [Int64]
    /// What applies after the last change.
    var yearly: YearlyRule?

    /// Whether the name can be a file's path below the zone directory, and names the same zone on every machine.
    package static func isValid(name: String) -> Bool {
        let parts = name.split(separator: "/", omittingEmptySubsequences: false)
        return parts.allSatisfy { part in
            part.first?.isUppercase == true && part.isAlphanumeric(or: "_+-")
        }
    }

    /// Whether these rules come from a later release than the others.
    package func isNewer(than other: ZoneRules) -> Bool { release ?? "" > other.release ?? "" }

    /// Whether both have the same offsets from `time` on.
    package func agrees(with other: ZoneRules, from time: Timestamp) -> Bool {
        var (own, others) = (self, other)
        own.removeChanges(before: time.seconds)
        others.removeChanges(before: time.seconds)
        return own.changes == others.changes && own.offsets == others.offsets && own.yearly == others.yearly
    }

    func period(at time: Int64) -> ZonePeriod {
        let passed = changes.prefix { $0 <= time }.count
        if passed == changes.count, var period = yearly?.period(at: time) {
            if let last = changes.last { period.start = max(period.start ?? last, last) }
            return period
        }
        return ZonePeriod(
            start: passed > 0 ? changes[passed - 1] : nil, end: changes.dropFirst(passed).first,
            offset: offsets.dropFirst(passed).first ?? 0)
    }

    mutating func removeChanges(before time: Int64) {
        let count = changes.prefix { $0 < time }.count
        changes.removeFirst(count)
        offsets = Array(offsets.dropFirst(count))
        // Without any change, the yearly rule applies at all times.
        if changes.isEmpty, let yearly { offsets = [yearly.standard] }
    }

    /// Many files list every change until 2037, although the yearly rule gives them.
    mutating func removePredictableChanges() {
        while changes.count >= 2 {
            let last = changes.count - 1
            let listed = ZonePeriod(start: changes[last - 1], end: changes[last], offset: offsets[last])
            guard yearly?.period(at: changes[last - 1]) == listed else { return }
            changes.removeLast()
            offsets.removeLast()
        }
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case release = "Release"
        case changes = "Changes"
        case offsets = "Offsets"
        case yearly = "Yearly"
    }
}
