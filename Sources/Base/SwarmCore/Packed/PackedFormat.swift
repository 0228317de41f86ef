/// A self-describing binary form of `Codable` values, for what this program alone writes and reads: its log, its
/// snapshots. Keys stay names, so that a newer version may add fields and an older one pass over them, as with JSON.
///
///     value  := tag, content
///     null, false, true                       no content
///     integer, time                           zigzag, then LEB128; a time in nanoseconds since 1970
///     unsigned                                LEB128, for numbers beyond Int64
///     double                                  8 bytes, little-endian
///     text                                    LEB128 of its UTF-8 bytes, the bytes
///     list                                    4 bytes of length, little-endian, then values
///     map                                     as a list, of keys (texts without tag) and values in turn
///
/// Lists and maps begin with their length in bytes, so that what is not wanted is passed over in one step.
package enum Packed {
    /// Where a value begins; no JSON text begins with one of these.
    enum Tag: UInt8 {
        case null, no, yes, integer, unsigned, double, text, list, map, time
    }

    /// The bytes of a value.
    ///
    /// - Parameter count: how many bytes there may be, so that large values are not moved time and again as they grow;
    ///   by default room for one object, which most of what is written is.
    /// - Throws: what the value's own `encode(to:)` throws.
    package static func encode(_ value: some Encodable, expecting count: Int = 992) throws -> [UInt8] {
        let writer = PackedWriter(expecting: count)
        try writer.write(value)
        return writer.bytes
    }

    /// How many bytes ``encode(_:expecting:)`` returns. It saves the time for sorting labels.
    package static func size(of value: some Encodable) throws -> Int {
        let writer = PackedWriter(expecting: 992, sortsTextMaps: false)
        try writer.write(value)
        return writer.bytes.count
    }

    /// - Throws: `DecodingError` when the bytes are no such value, or go on after it.
    package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        try PackedSource(bytes).readAll(type)
    }

    /// Asked of every value: the type itself would be looked up each time.
    private static let textMap = ObjectIdentifier([String: String].self)
    static func isTextMap(_ type: Any.Type) -> Bool { ObjectIdentifier(type) == textMap }

    /// The value as the type that it is known to have. A function with `as?` in it looks up the type of an optional at
    /// every call, also when it does not come to the cast.
    @inline(__always) static func same<Known, Wanted>(_ value: Known, as type: Wanted.Type) -> Wanted {
        precondition(Known.self == type, "the types differ")
        return unsafe unsafeBitCast(value, to: type)
    }

    /// Whether the bytes begin as a packed value does.
    package static func isPacked(_ bytes: [UInt8]) -> Bool { bytes.first.map { Tag(rawValue: $0) != nil } ?? false }
}
