package import SwarmCore

/// Which records a reader wants. A record must match one value of each filter.
package struct AuditQuery: Sendable {
    package enum Filter: String, Sendable, CaseIterable {
        case actor, action, object, stack, node, result
    }

    package static let tailMax = 100_000

    package var since: Timestamp?
    package var until: Timestamp?
    /// Only so many of the newest records.
    package var tail: Int?
    package private(set) var filters: [Filter: [String]] = [:]

    package init() {}

    package mutating func add(_ filter: Filter, _ value: String) throws(SwarmError) {
        guard !value.isEmpty else { throw SwarmError(.invalidArgument, "invalid \(filter.rawValue): it is empty") }
        guard filter != .result || AuditRecord.Result(rawValue: value) != nil else {
            let known = AuditRecord.Result.allCases.map(\.rawValue).joined(separator: ", ")
            throw SwarmError(.invalidArgument, "invalid result \(value.debugDescription): use one of \(known)")
        }
        filters[filter, default: []].append(value)
    }

    package func matches(_ record: AuditRecord) -> Bool {
        filters.allSatisfy { filter, values in values.contains { Self.matches(record, filter, $0) } }
    }

    func overlaps(_ oldest: Timestamp, _ newest: Timestamp) -> Bool {
        (since.map { $0 <= newest } ?? true) && (until.map { oldest <= $0 } ?? true)
    }

    private static func matches(_ record: AuditRecord, _ filter: Filter, _ value: String) -> Bool {
        func isOrHas(_ text: String, partBefore separator: Character) -> Bool {
            text == value || text.split(separator: separator, maxSplits: 1).contains(value[...])
        }
        // A short name must not match the IDs that happen to begin with it.
        func isID(_ id: String) -> Bool { id == value || value.count >= 12 && id.hasPrefix(value) }
        return switch filter {
        case .actor: isOrHas(record.actor, partBefore: ":") || isID(record.tokenID)
        case .action: isOrHas(record.action, partBefore: ".")
        case .object: record.object.name == value || isID(record.object.id)
        case .stack: record.object.stack == value
        case .node: record.node == value || isID(record.nodeID)
        case .result: record.result.rawValue == value
        }
    }
}

/// Merges the parts of a journal into the lines that a query asks for, oldest first, reading one part at a time.
package struct AuditReader: Sendable {
    package typealias Decode = @Sendable (ArraySlice<UInt8>) -> AuditRecord?

    private let query: AuditQuery
    private let decode: Decode
    /// For each filter, its values as lines spell them. Most lines that have none need no decoding.
    private let needles: [[[UInt8]]]
    /// The next to be read is last.
    private var parts: [AuditJournal.Part]
    /// Matching lines, sorted, that a part still to be read may precede or displace.
    private var held: [AuditLine] = []

    package init(_ parts: [AuditJournal.Part], _ query: AuditQuery, decode: @escaping Decode) {
        (self.query, self.decode) = (query, decode)
        let wanted = query.tail == 0 ? [] : parts.filter { query.overlaps($0.oldest, $0.newest) }
        self.parts = wanted.sorted { query.tail == nil ? $0.oldest > $1.oldest : $0.newest < $1.newest }
        needles = query.filters.values.map { values in
            values.map { value in
                var bytes: [UInt8] = []
                AuditLine.escape(value, limit: .max, to: &bytes)
                return bytes
            }
        }
    }

    /// The part whose bytes ``receive(_:)`` expects; nil when the answer is complete.
    package var nextPart: AuditJournal.Part? { parts.last }

    /// Returns the lines that can be sent now.
    package mutating func receive(_ bytes: [UInt8]) -> [UInt8] {
        _ = parts.popLast()
        let lines = AuditLine.lines(in: bytes).filter { query.overlaps($0.time, $0.time) }.sorted(
            by: AuditLine.precedes)
        var found: [AuditLine] = []
        for var line in lines.reversed() where found.count != query.tail && matches(line) {
            // A slice would keep the whole part in memory.
            line.bytes = Array(line.bytes)[...]
            found.append(line)
        }
        held = (held + found.reversed()).sorted(by: AuditLine.precedes)
        var ready = held.count
        if let tail = query.tail {
            held = held.suffix(tail)
            if held.count == tail, let first = held.first, let next = nextPart, next.newest < first.time { parts = [] }
            ready = parts.isEmpty ? held.count : 0
        } else if let next = nextPart {
            ready = held.firstIndex { $0.time >= next.oldest } ?? ready
        }
        defer { held.removeFirst(ready) }
        return held.prefix(ready).flatMap(\.bytes)
    }

    private func matches(_ line: AuditLine) -> Bool {
        guard !needles.isEmpty else { return true }
        guard needles.allSatisfy({ $0.contains { Self.has(line.bytes, $0) } }) else { return false }
        return decode(line.bytes).map(query.matches) ?? false
    }

    private static func has(_ bytes: ArraySlice<UInt8>, _ needle: [UInt8]) -> Bool {
        let first = needle.first
        return bytes.indices.contains { bytes[$0] == first && bytes[$0...].starts(with: needle) }
    }
}
