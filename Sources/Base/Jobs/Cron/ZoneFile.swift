package import SwarmCore

/// Reads a time zone file in the TZif format of RFC 8536, version 2 or later.
package struct ZoneFile {
    package static let maximumBytes = 64 << 10
    /// No zone has announced half as many.
    private static let maximumChanges = 512
    private static let keptPastSeconds: Int64 = 7 * 86_400

    private struct Header {
        var changes: Int
        var types: Int
        var leapSeconds: Int
        /// Abbreviations and indicators.
        var otherBytes: Int
    }

    private var rest: ArraySlice<UInt8>

    /// The rules from a week before `now` on. The error is a reason without a subject.
    package static func rules(named name: String, in bytes: [UInt8], now: Timestamp) throws(SwarmError) -> ZoneRules {
        var file = ZoneFile(rest: bytes[...])
        let legacy = try file.header()
        _ = try file.take(legacy.changes * 5 + legacy.types * 6 + legacy.leapSeconds * 8 + legacy.otherBytes)
        let header = try file.header()
        guard header.leapSeconds == 0 else { throw invalid("it counts leap seconds, which the system clock does not") }
        var (changes, typeOffsets): ([Int64], [Int64]) = ([], [])
        for _ in 0..<header.changes { changes.append(Int64(truncatingIfNeeded: try file.number(8))) }
        let types = try file.take(header.changes)
        for _ in 0..<header.types {
            typeOffsets.append(Int64(Int32(truncatingIfNeeded: try file.number(4))))
            _ = try file.take(2)
        }
        _ = try file.take(header.otherBytes)
        guard let first = typeOffsets.first, types.allSatisfy({ $0 < typeOffsets.count }),
            typeOffsets.allSatisfy({ abs($0) < 26 * 3600 }), zip(changes, changes.dropFirst()).allSatisfy({ $0 < $1 }),
            changes.allSatisfy({ $0.magnitude <= 1 << 60 }), file.rest.count >= 2, file.rest.last == 10
        else { throw invalid("it is damaged") }
        var rules = ZoneRules(name: name, changes: changes, offsets: [first] + types.map { typeOffsets[Int($0)] })
        rules.yearly = try YearlyRuleParser.parse(String(decoding: file.rest.dropFirst().dropLast(), as: UTF8.self))
        rules.removePredictableChanges()
        rules.removeChanges(before: now.seconds - keptPastSeconds)
        guard rules.changes.count <= maximumChanges else { throw invalid("it has more than \(maximumChanges) changes") }
        return rules
    }

    private static func invalid(_ reason: String) -> SwarmError { SwarmError(.invalidArgument, reason) }

    private mutating func header() throws(SwarmError) -> Header {
        guard rest.starts(with: "TZif".utf8), try take(20).dropFirst(4).first ?? 0 >= UInt8(ascii: "2") else {
            throw Self.invalid("it is not a TZif file of version 2 or later")
        }
        var counts: [Int] = []
        for _ in 0..<6 { counts.append(Int(try number(4))) }
        return Header(
            changes: counts[3], types: counts[4], leapSeconds: counts[2], otherBytes: counts[0] + counts[1] + counts[5])
    }

    private mutating func take(_ count: Int) throws(SwarmError) -> ArraySlice<UInt8> {
        guard count <= rest.count else { throw Self.invalid("it is truncated") }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    private mutating func number(_ width: Int) throws(SwarmError) -> UInt64 {
        try take(width).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
