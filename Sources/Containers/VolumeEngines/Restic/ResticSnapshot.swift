package import SwarmCore
package import SwarmModel

/// A snapshot as restic lists it. Its host is the ID of the swarm that made it, and its tags say the rest.
package struct ResticSnapshot: Sendable, Equatable, Codable {
    package static let ownTag: String = "swarmd"
    /// The file that holds a command's output.
    package static let dumpName: String = "dump"

    package var id: String
    package var time: Timestamp
    package var host: String
    package var tags: [String]

    package init(id: String, time: Timestamp, host: String, tags: [String]) {
        (self.id, self.time, self.host, self.tags) = (id, time, host, tags)
    }

    init?(_ json: JSONValue) {
        guard let id = json["id"]?.text, id.allSatisfy(\.isHexDigit),
            let time = json["time"]?.text.flatMap({ Timestamp($0) })
        else { return nil }
        self.init(
            id: id, time: time, host: json["hostname"]?.text ?? "",
            tags: (json["tags"]?.elements ?? []).compactMap(\.text))
    }

    package var volume: String? { value("volume") }
    package var stack: String? { value("stack") }
    package var mode: String? { value("mode") }
    package var isDump: Bool { mode == BackupMode.command.rawValue }
    /// The room that the volume took, without its holes. Nil for a dump.
    package var bytes: Int64? { value("bytes").flatMap { Int64($0) } }
    /// See `TrackedVolume.history`.
    var history: String? { value("history") }
    var operation: String? { value("operation") }
    /// Set on an empty snapshot that stands for the removal of an incomplete one, which a lock has prevented.
    var rejects: String? { value("rejects") }

    // MARK: Tags

    /// The tags that all snapshots of a volume have.
    package static func tags(volume: String) -> [String] { [ownTag, tag("volume", volume)] }

    package static func tags(
        volume: String, stack: String?, mode: BackupMode, operation: ObjectID, bytes: Int64?, history: String? = nil
    ) -> [String] {
        tags(volume: volume) + [tag("mode", mode.rawValue), tag("operation", operation)]
            + [stack.map { tag("stack", $0) }, bytes.map { tag("bytes", String($0)) }].compactMap(\.self)
            + (history.map { [tag("history", $0)] } ?? [])
    }

    /// restic splits tags at commas, and a stack's name can be any text. So other bytes are written as `%2C`.
    static func tag(_ key: String, _ value: String) -> String {
        value.utf8.reduce(key + "=") { text, byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain: Bool = byte < 0x80 && (character.isLetter || character.isNumber || "_.-".contains(character))
            return text + (isPlain ? String(character) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16))
        }
    }

    private func value(_ key: String) -> String? {
        guard let tag = tags.first(where: { $0.hasPrefix(key + "=") }) else { return nil }
        let parts: [Substring] = tag.dropFirst(key.count + 1).split(separator: "%", omittingEmptySubsequences: false)
        let escaped: [UInt8] = parts.dropFirst().flatMap { part in
            [UInt8(part.prefix(2), radix: 16) ?? UInt8(ascii: "?")] + Array(part.dropFirst(2).utf8)
        }
        return String(decoding: Array(parts[0].utf8) + escaped, as: UTF8.self)
    }

    // MARK: Choosing

    /// Those that can be restored, oldest first.
    static func complete(_ all: [ResticSnapshot]) -> [ResticSnapshot] {
        let rejected: Set<String> = Set(all.compactMap(\.rejects))
        return all.filter { $0.rejects == nil && !rejected.contains($0.id) }.sorted {
            ($0.time, $0.id) < ($1.time, $1.id)
        }
    }

    /// The snapshot whose ID begins with `asked`, or else the latest. That is this swarm's if it has any, because
    /// another swarm may use the same name for other data.
    package static func choose(
        _ asked: String?, from snapshots: [ResticSnapshot], swarm: ObjectID?, subject: String
    ) throws(SwarmError) -> ResticSnapshot {
        guard let asked, asked != "latest" else {
            let own: [ResticSnapshot] = snapshots.filter { $0.host == swarm }
            if let latest = (own.isEmpty ? snapshots : own).max(by: { $0.time < $1.time }) { return latest }
            throw SwarmError(.notFound, "there is no snapshot of \(subject)")
        }
        let matches: [ResticSnapshot] = snapshots.filter { !asked.isEmpty && $0.id.hasPrefix(asked.lowercased()) }
        guard matches.count < 2 else {
            throw SwarmError(.invalidArgument, "several snapshots of \(subject) begin with \(asked). Give more digits")
        }
        guard let match = matches.first else {
            throw SwarmError(
                .notFound,
                "there is no snapshot \(String(asked.prefix(64)).debugDescription) of \(subject). "
                    + "'swarmctl volume backups' lists them")
        }
        return match
    }

    /// Those of one series that the retention does not keep. restic's own policy would count incomplete snapshots, and
    /// both snapshots of a phase that was repeated.
    ///
    /// `spared` has prefixes of IDs that stay in any case: another node's clock may be ahead.
    static func expired(
        _ all: [ResticSnapshot], keeping retention: BackupRetention, sparing spared: [String]
    ) -> [ResticSnapshot] {
        var operations: Set<String> = []
        let counted: [ResticSnapshot] = complete(all).reversed().filter {
            operations.insert($0.operation ?? $0.id).inserted
        }
        // After an empty start or a restore, the last snapshot of the former data may be all that is left of it.
        var histories: Set<String> = []
        var kept: Set<String> = Set(
            counted.filter { $0.history.map { histories.insert($0).inserted } == true }.map(\.id))
        for (period, count) in retention.counts {
            var periods: Set<Int64> = []
            kept.formUnion(counted.filter { periods.insert($0.number(of: period)).inserted }.prefix(count).map(\.id))
        }
        // A marker goes only after the snapshot that it rejects, because a removal can be interrupted.
        let ids: Set<String> = Set(all.map(\.id))
        return all.filter { snapshot in
            !kept.contains(snapshot.id) && !spared.contains(where: snapshot.id.hasPrefix)
                && snapshot.rejects.map(ids.contains) != true
        }
    }

    /// In UTC. A week begins on Monday, and 1970 began on a Thursday.
    private func number(of period: BackupRetention.Period) -> Int64 {
        let day: Int64 = time.seconds.floorDivided(by: 86_400)
        let date = CivilDate.date(days: Int(day))
        switch period {
        case .last: return time.nanoseconds
        case .hourly: return time.seconds.floorDivided(by: 3600)
        case .daily: return day
        case .weekly: return (day + 3).floorDivided(by: 7)
        case .monthly: return Int64(date.year * 12 + date.month)
        case .yearly: return Int64(date.year)
        }
    }
}
