import ClusterSecurity
import SwarmCore

/// Closes records for the disk and opens them again, each only in the place that it was made for.
///
/// With a ring a record is sealed and its place authenticated; without one, a checksum over both ends it. Either
/// way a flipped bit, a cut and a record moved elsewhere are noticed.
struct RecordSeal {
    private static let checksumByteCount = 8
    /// Names the file in errors.
    let path: String
    var ring: KeyRing?

    func close(_ content: [UInt8], at place: Place) -> [UInt8] {
        if let ring { return ring.seal(content, authenticating: place.bytes) }
        return content + Self.checksum(place, content).bigEndianBytes
    }

    /// - Throws: `internal`, naming the place and what is wrong there.
    func open(_ record: [UInt8], at place: Place) throws(SwarmError) -> [UInt8] {
        guard let ring else {
            let content = record.dropLast(Self.checksumByteCount)
            let sum = record.suffix(Self.checksumByteCount)
            guard record.count >= Self.checksumByteCount,
                sum.elementsEqual(Self.checksum(place, content).bigEndianBytes)
            else { throw Damage.error(path, place.name, "its checksum does not match") }
            return Array(content)
        }
        do throws(SealError) {
            return try ring.open(record, authenticating: place.bytes)
        } catch {
            throw Damage.error(path, place.name, error.description)
        }
    }

    /// What a record is longer than its content.
    var overheadByteCount: Int { ring == nil ? Self.checksumByteCount : KeyRing.overheadBytes }

    /// Whether both seal with the same key, or with none.
    func hasKey(of other: RecordSeal) -> Bool { ring?.keys.first?.bytes == other.ring?.keys.first?.bytes }

    func isSealedWithOlderKey(_ record: [UInt8]) -> Bool { ring?.isSealedWithOlderKey(record) ?? false }

    /// FNV-1a, then mixed: finds any single flipped bit.
    private static func checksum(_ place: Place, _ content: some Sequence<UInt8>) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in place.bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        for byte in content { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        hash ^= hash >> 29
        return hash &* 0x94D0_49BB_1331_11EB
    }
}

/// Where a record belongs: part of what is authenticated, and its name in errors.
struct Place {
    var name: String
    var bytes: [UInt8]

    /// `kind` tells records apart that have the same numbers.
    init(_ name: String, kind: UInt8, _ numbers: [UInt64]) {
        self.name = name
        bytes = [kind] + numbers.flatMap(\.bigEndianBytes)
    }
}

/// One way to say that stored state cannot be used. What to do about it depends on the node's role, and whoever knows
/// that says it: an old copy of a manager's log alone would take back what was agreed.
enum Damage {
    static func error(_ path: String, _ what: String, _ why: String) -> SwarmError {
        SwarmError(.internal, "\(path): the \(what) is damaged (\(why))")
    }
}
