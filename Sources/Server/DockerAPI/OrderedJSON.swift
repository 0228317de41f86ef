import FoundationEssentials
import SwarmCore
import SwarmModel

/// Encodes as Go's `encoding/json` does: an object's members in the order in which they are encoded, a map's by name.
///
/// Foundation's encoder keeps members in a hash table, so that every answer would have another order; and it makes a
/// tree first, which for a list of thousands of tasks takes longer than everything else together. Here text is written
/// as values come: a container ends when its parent goes on.
final class OrderedJSON {
    var text = JSONBytes()
    /// How the containers end that are open, outermost first.
    private var open: [UInt8] = []
    private var kinds: [ObjectIdentifier: Kind] = [:]

    /// What a value's type has to say about how it is written.
    private enum Kind {
        case number, data, map, other
        /// Only these members are written: see ``PublicFields``.
        case filtered(Set<String>)
        /// A stored object that has no public members.
        case undeclared
    }

    static func encode(_ value: some Encodable) throws -> [UInt8] {
        let json = OrderedJSON()
        try json.write(value)
        return json.text.bytes
    }

    func write<Value: Encodable>(_ value: Value) throws {
        // Comparing types costs nothing beside asking a value for its protocols.
        if Value.self == String.self, let value = value as? String { return text.write(value) }
        if Value.self == [String].self, let list = value as? [String] { return text.write(list) }
        if Value.self == [String: String].self, let map = value as? [String: String] { return text.write(map) }
        if Value.self == Bool.self, let value = value as? Bool { return text.write(value) }
        if Value.self == JSONValue.self, let value = value as? JSONValue { return text.write(json: value) }
        var members: Set<String>?
        switch kind(of: Value.self) {
        case .number:
            if let number = value as? any BinaryInteger { return text.write(number) }
            if let number = value as? Double { return try text.write(number) }
            if let number = value as? Float { return try text.write(Double(number)) }
        case .data: if let data = value as? Data { return text.write(data.base64EncodedString()) }
        case .map: if let map = value as? any StringKeyed { return try map.write(to: self) }
        case .filtered(let allowed): members = allowed
        case .undeclared: throw SwarmError(.internal, "\(Value.self) has no row in PublicFields")
        case .other: break
        }
        let (depth, count) = (open.count, text.bytes.count)
        try value.encode(to: Writer(json: self, depth: depth, members: members))
        close(to: depth)
        if text.bytes.count == count { text.writeNull() }
    }

    private func kind<Value>(of type: Value.Type) -> Kind {
        let key = ObjectIdentifier(type)
        if let known = kinds[key] { return known }
        let kind: Kind =
            switch type {
            case is any BinaryInteger.Type, is any BinaryFloatingPoint.Type: .number
            case is Data.Type: .data
            case is any StringKeyed.Type: .map
            case is any SwarmObject.Type: PublicFields.members(of: type).map(Kind.filtered) ?? .undeclared
            default: PublicFields.members(of: type).map(Kind.filtered) ?? .other
            }
        kinds[key] = kind
        return kind
    }

    /// Begins a container, or goes on with the one that the same value has begun before.
    private func begin(_ start: Unicode.Scalar, _ end: Unicode.Scalar, above depth: Int) -> Int {
        if open.count > depth, open[depth] == UInt8(ascii: end) {
            close(to: depth + 1)
        } else {
            text.write(ascii: start)
            open.append(UInt8(ascii: end))
        }
        return depth + 1
    }

    private func close(to depth: Int) {
        while open.count > depth { text.write(raw: CollectionOfOne(open.removeLast())) }
    }

    /// Makes place for the next element of the container at that depth.
    private func next(in depth: Int) {
        close(to: depth)
        text.separate()
    }

    private func next(_ name: String, in depth: Int) {
        next(in: depth)
        text.write(name)
        text.write(ascii: ":")
    }
}

extension OrderedJSON {
    /// One value, `depth` containers deep.
    private struct Writer: Encoder, SingleValueEncodingContainer {
        let json: OrderedJSON
        let depth: Int
        /// Nil allows all members.
        var members: Set<String>?
        var codingPath: [any CodingKey] { [] }
        var userInfo: [CodingUserInfoKey: Any] { [:] }

        func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
            KeyedEncodingContainer(Keyed<Key>(json: json, depth: json.begin("{", "}", above: depth), members: members))
        }
        func unkeyedContainer() -> any UnkeyedEncodingContainer {
            Unkeyed(json: json, depth: json.begin("[", "]", above: depth), count: 0)
        }
        func singleValueContainer() -> any SingleValueEncodingContainer { self }

        func encodeNil() { json.text.writeNull() }
        func encode(_ value: String) { json.text.write(value) }
        func encode<Value: Encodable>(_ value: Value) throws { try json.write(value) }
    }

    private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let json: OrderedJSON
        let depth: Int
        let members: Set<String>?
        var codingPath: [any CodingKey] { [] }

        /// Writes a member's name, or returns false for a private member.
        private func begin(_ name: String) -> Bool {
            guard members?.contains(name) != false else { return false }
            json.next(name, in: depth)
            return true
        }

        func encodeNil(forKey key: Key) {
            guard begin(key.stringValue) else { return }
            json.text.writeNull()
        }
        func encode(_ value: String, forKey key: Key) {
            guard begin(key.stringValue) else { return }
            json.text.write(value)
        }
        func encode(_ value: Bool, forKey key: Key) {
            guard begin(key.stringValue) else { return }
            json.text.write(value)
        }
        func encode(_ value: Int, forKey key: Key) { encodeNumber(value, key) }
        func encode(_ value: Int64, forKey key: Key) { encodeNumber(value, key) }
        func encode(_ value: UInt32, forKey key: Key) { encodeNumber(value, key) }
        func encode(_ value: UInt64, forKey key: Key) { encodeNumber(value, key) }
        private func encodeNumber(_ value: some BinaryInteger, _ key: Key) {
            guard begin(key.stringValue) else { return }
            json.text.write(value)
        }
        func encode<Value: Encodable>(_ value: Value, forKey key: Key) throws {
            guard begin(key.stringValue) else { return }
            try json.write(value)
        }
        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) -> KeyedEncodingContainer<Nested> { member(key.stringValue).container(keyedBy: type) }
        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            member(key.stringValue).unkeyedContainer()
        }
        func superEncoder() -> any Encoder { member("super") }
        func superEncoder(forKey key: Key) -> any Encoder { member(key.stringValue) }

        private func member(_ name: String) -> Writer {
            // A private member is written to a buffer that is discarded.
            begin(name) ? Writer(json: json, depth: depth) : Writer(json: OrderedJSON(), depth: 0)
        }
    }

    private struct Unkeyed: UnkeyedEncodingContainer {
        let json: OrderedJSON
        let depth: Int
        var count: Int
        var codingPath: [any CodingKey] { [] }

        private mutating func element() -> Writer {
            json.next(in: depth)
            count += 1
            return Writer(json: json, depth: depth)
        }
        mutating func encodeNil() { element().encodeNil() }
        mutating func encode<Value: Encodable>(_ value: Value) throws { try element().encode(value) }
        mutating func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type
        ) -> KeyedEncodingContainer<Nested> { element().container(keyedBy: type) }
        mutating func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { element().unkeyedContainer() }
        mutating func superEncoder() -> any Encoder { element() }
    }
}

/// A map from names, which has no order of its own.
private protocol StringKeyed: Encodable {
    func write(to json: OrderedJSON) throws
}
extension Dictionary: StringKeyed where Key == String, Value: Encodable {
    fileprivate func write(to json: OrderedJSON) throws {
        json.text.write(ascii: "{")
        for (name, value) in sorted(by: { $0.key < $1.key }) {
            json.text.separate()
            json.text.write(name)
            json.text.write(ascii: ":")
            try json.write(value)
        }
        json.text.write(ascii: "}")
    }
}
