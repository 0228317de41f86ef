package import SwarmCore
package import SwarmModel

/// A snapshot as restic lists it. Its host is the ID of the swarm that made it, and its tags say the rest.
package struct ResticSnapshot: Sendable, Equatable, Codable {
    package static let ownTag: String = "swarmd"
    /// Marks an empty snapshot that pins another one. A tag on that one would change its ID.
    static let pinTag: String = "swarmd-pin"
    /// Marks a first pass over files in use, which only shortens the final one.
    static let preliminaryTag: String = "swarmd-preliminary"
    /// Marks a snapshot of a service with a `primary.*` probe.
    package static let memberTag: String = "swarmd-member"
    /// The file that holds a command's output.
    package static let dumpName: String = "dump"

    package var id: String
    package var time: Timestamp
    package var host: String
    package var tags: [String]
    package var isPinned: Bool?
    /// The size of a dump. A listing has it from restic 0.17 on.
    var dumpBytes: Int64?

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
        if isDump { dumpBytes = json["summary"]?["total_bytes_processed"]?.integer }
    }

    package var volume: String? { value("volume") }
    package var stack: String? { value("stack") }
    package var mode: String? { value("mode") }
    package var isDump: Bool { mode == BackupMode.command.rawValue }
    var isOfMember: Bool { tags.contains(Self.memberTag) }
    /// The room that the volume took, without its holes. Nil for a dump.
    package var bytes: Int64? { value("bytes").flatMap { Int64($0) } }
    /// See `TrackedVolume.history`.
    var history: String? { value("history") }
    /// The same for the snapshots that one backup has made at one moment.
    package var operation: String? { value("operation") }
    /// Nil for a snapshot without a series tag, which no retention removes.
    package var series: BackupSeries? {
        guard let service = value("schedule") ?? value("request"), let target = value("target") else { return nil }
        return BackupSeries(service: service, isScheduled: value("schedule") != nil, target: target)
    }
    /// Set on an extra backup. See `BackupPace.mark`.
    var extraMark: String? { value("extra") }
    var pins: String? { value("pins") }
    /// Set on an empty snapshot that stands for the removal of an incomplete one, which a lock has prevented.
    var rejects: String? { value("rejects") }

    // MARK: Tags

    /// The tags that all snapshots of a volume have.
    package static func tags(volume: String) -> [String] { [ownTag, tag("volume", volume)] }

    /// The tags that all dumps have.
    package static var dumpTags: [String] { [ownTag, tag("mode", BackupMode.command.rawValue)] }

    package static func tags(
        volume: String, stack: String?, mode: BackupMode, operation: ObjectID, bytes: Int64?, history: String? = nil
    ) -> [String] {
        tags(volume: volume) + [tag("mode", mode.rawValue), tag("operation", operation)]
            + [stack.map { tag("stack", $0) }, bytes.map { tag("bytes", String($0)) }].compactMap(\.self)
            + (history.map { [tag("history", $0)] } ?? [])
    }

    package static func tags(of series: BackupSeries) -> [String] {
        [tag(series.isScheduled ? "schedule" : "request", series.service), tag("target", series.target)]
    }

    package static func tags(among extras: ExtraBackups?) -> [String] {
        extras.flatMap { $0.includesThis ? [tag("extra", $0.mark)] : nil } ?? []
    }

    package static func tags(volume: String, operation: ObjectID) -> [String] {
        tags(volume: volume) + [tag("operation", operation)]
    }

    /// Without the volume's own tags, so that nothing ever restores it.
    package static func preliminaryTags(volume: String) -> [String] { [preliminaryTag, tag("of", volume)] }

    /// restic splits tags at commas, and a stack's name can be any text. So other bytes are written as `%2C`.
    static func tag(_ key: String, _ value: String) -> String { key + "=" + value.percentEncoded(keeping: "_.-") }

    func value(_ key: String) -> String? {
        guard let tag = tags.first(where: { $0.hasPrefix(key + "=") }) else { return nil }
        let parts: [Substring] = tag.dropFirst(key.count + 1).split(separator: "%", omittingEmptySubsequences: false)
        let escaped: [UInt8] = parts.dropFirst().flatMap { part in
            [UInt8(part.prefix(2), radix: 16) ?? UInt8(ascii: "?")] + Array(part.dropFirst(2).utf8)
        }
        return String(decoding: Array(parts[0].utf8) + escaped, as: UTF8.self)
    }

    /// Those that can be restored, oldest first, with their pins.
    static func complete(_ all: [ResticSnapshot]) -> [ResticSnapshot] {
        let (rejected, pinned): (Set<String>, Set<String>) = (
            Set(all.compactMap(\.rejects)), Set(all.compactMap(\.pins))
        )
        var kept: [ResticSnapshot] = all.filter { $0.rejects == nil && $0.pins == nil && !rejected.contains($0.id) }
        for index in kept.indices where pinned.contains(kept[index].id) { kept[index].isPinned = true }
        return SnapshotOrder.sorted(kept)
    }
}
