import SwarmCore

/// Reads what ``WireWriter`` wrote, and refuses everything else: no bytes make it trap, and no length or count
/// makes it reserve more memory than the bytes that are there could fill.
struct WireReader {
    private let bytes: [UInt8]
    private var index = 0
    /// Named in errors.
    private let what: String

    init(_ bytes: [UInt8], _ what: String) { (self.bytes, self.what) = (bytes, what) }

    var remaining: Int { bytes.count - index }

    func damaged(_ how: String) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "\(what) cannot be read (\(how) at byte \(index)): check that both nodes run compatible swarmd versions")
    }

    /// The error for a kind that this build does not know: a newer peer may send one.
    func unknown(_ kind: String) -> SwarmError {
        SwarmError(.unimplemented, "\(kind) in \(what) is not known to this release of swarmd")
    }

    /// Reads the version that the rest is written in.
    mutating func readWireVersion() throws(SwarmError) {
        let number = try byte()
        guard number == WireVersion.current else { throw damaged("format \(number) is not known") }
    }

    /// Reads what ``WireWriter/skippable(_:)`` wrote, ignoring fields at its end. Returns nil for an unknown kind.
    mutating func skippable<Value>(
        _ read: (inout WireReader) throws(SwarmError) -> Value
    ) throws(SwarmError) -> Value? {
        var inner = WireReader(try blob(), what)
        do { return try read(&inner) } catch {
            guard error.code == .unimplemented else { throw error }
            return nil
        }
    }

    mutating func byte() throws(SwarmError) -> UInt8 {
        guard index < bytes.count else { throw damaged("cut off") }
        defer { index += 1 }
        return bytes[index]
    }

    mutating func flag() throws(SwarmError) -> Bool {
        switch try byte() {
        case 0: return false
        case 1: return true
        case let other: throw damaged("\(other) is not a Boolean")
        }
    }

    mutating func number() throws(SwarmError) -> UInt64 {
        var (value, shift) = (UInt64(0), UInt64(0))
        while true {
            let group = try byte()
            // The tenth group has room for one bit.
            guard shift < 63 || (shift == 63 && group <= 1) else { throw damaged("a number is too long") }
            value |= UInt64(group & 0x7F) << shift
            guard group >= 0x80 else { return value }
            shift += 7
        }
    }

    mutating func word() throws(SwarmError) -> UInt64 {
        guard remaining >= 8 else { throw damaged("cut off") }
        var value: UInt64 = 0
        for _ in 0..<8 { value = value << 8 | UInt64(try byte()) }
        return value
    }

    /// A size or offset of this machine.
    mutating func size() throws(SwarmError) -> Int {
        guard let value = Int(exactly: try number()) else { throw damaged("a size is too large") }
        return value
    }

    /// A number of items that have at least so many bytes each.
    mutating func count(each bytesMin: Int) throws(SwarmError) -> Int {
        let value = try number()
        guard value <= UInt64(remaining / max(bytesMin, 1)) else {
            throw damaged("a count is larger than its bytes")
        }
        return Int(value)
    }

    mutating func blob() throws(SwarmError) -> [UInt8] {
        let length = try count(each: 1)
        defer { index += length }
        return Array(bytes[index..<index + length])
    }

    mutating func text() throws(SwarmError) -> String {
        let length = try count(each: 1)
        guard let text = String(validating: bytes[index..<index + length], as: UTF8.self) else {
            throw damaged("a text is not UTF-8")
        }
        index += length
        return text
    }

    mutating func optional<Value>(
        _ read: (inout WireReader) throws(SwarmError) -> Value
    ) throws(SwarmError) -> Value? {
        try flag() ? read(&self) : nil
    }

    mutating func list<Value>(
        each bytesMin: Int = 1, max limit: Int = .max, _ read: (inout WireReader) throws(SwarmError) -> Value
    ) throws(SwarmError) -> [Value] {
        let total = try count(each: bytesMin)
        guard total <= limit else { throw damaged("\(total) items where \(limit) are allowed") }
        var values: [Value] = []
        // What is in memory may be much larger than its bytes here.
        values.reserveCapacity(min(total, 1024))
        for _ in 0..<total { values.append(try read(&self)) }
        return values
    }

    mutating func texts() throws(SwarmError) -> [String] {
        try list { reader throws(SwarmError) in try reader.text() }
    }

    mutating func object<Value: Decodable>(_ type: Value.Type) throws(SwarmError) -> Value {
        let encoded = try blob()
        do { return try Packed.decode(type, from: encoded) } catch { throw unreadable(type, error) }
    }

    /// An object in a request. One with unknown fields is refused: the leader could neither validate nor honor them.
    mutating func spec<Value: Codable>(_ type: Value.Type) throws(SwarmError) -> Value {
        let encoded = try blob()
        let decoded: (value: Value, unknown: UnknownFields)
        do { decoded = try Packed.decodeWithUnknownFields(type, from: encoded) } catch { throw unreadable(type, error) }
        if let path = decoded.unknown.paths.first { throw unknown("the field \(path)") }
        return decoded.value
    }

    private func unreadable(_ type: Any.Type, _ error: any Error) -> SwarmError {
        SwarmError(
            .invalidArgument,
            "a \(type) in \(what) cannot be read: check that both nodes run compatible swarmd versions",
            cause: "\(error)")
    }

    func end() throws(SwarmError) {
        guard remaining == 0 else { throw damaged("\(remaining) bytes too many") }
    }
}
