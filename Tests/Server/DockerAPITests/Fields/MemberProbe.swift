/// Decodes a value of any type from nothing, and notes the path of each member that the type asks for.
///
/// A list has one element and a map has the one key `*`.
struct MemberProbe: Decoder, SingleValueDecodingContainer {
    final class Notes { var paths: Set<[String]> = [] }

    struct Unsupported: Error {}

    let notes: Notes
    var path: [String] = []
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    static func paths(of type: any Decodable.Type) throws -> Set<[String]> {
        let notes = Notes()
        _ = try type.init(from: MemberProbe(notes: notes))
        return notes.paths
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Members<Key>(probe: self))
    }
    func unkeyedContainer() -> any UnkeyedDecodingContainer { Elements(probe: self) }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let scalars: [Any] = ["", false, 0, Int64(0), UInt32(0), UInt64(0), 0.0]
        for scalar in scalars where Swift.type(of: scalar) == type {
            if let value = scalar as? Value { return value }
        }
        return try Value(from: self)
    }

    private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let probe: MemberProbe
        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { Key(stringValue: "*").map { [$0] } ?? [] }

        func contains(_ key: Key) -> Bool { true }
        func decodeNil(forKey key: Key) -> Bool { false }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            let path = probe.path + [key.stringValue]
            probe.notes.paths.insert(path)
            return try MemberProbe(notes: probe.notes, path: path).decode(type)
        }

        func nestedContainer<Inner>(keyedBy: Inner.Type, forKey: Key) throws -> KeyedDecodingContainer<Inner> {
            throw Unsupported()
        }
        func nestedUnkeyedContainer(forKey: Key) throws -> any UnkeyedDecodingContainer { throw Unsupported() }
        func superDecoder() throws -> any Decoder { throw Unsupported() }
        func superDecoder(forKey: Key) throws -> any Decoder { throw Unsupported() }
    }

    private struct Elements: UnkeyedDecodingContainer {
        let probe: MemberProbe
        var currentIndex = 0
        var codingPath: [any CodingKey] { [] }
        var count: Int? { 1 }
        var isAtEnd: Bool { currentIndex > 0 }

        func decodeNil() -> Bool { false }

        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
            currentIndex += 1
            return try probe.decode(type)
        }

        func nestedContainer<Inner>(keyedBy: Inner.Type) throws -> KeyedDecodingContainer<Inner> { throw Unsupported() }
        func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Unsupported() }
        func superDecoder() throws -> any Decoder { throw Unsupported() }
    }
}
