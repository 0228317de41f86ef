/// A value that stays in its packed form, so that code which does not know its type can store and forward it.
///
/// Inside another packed value it is embedded as it is. Other encoders write it as a list of bytes.
package struct PackedValue: Sendable, Hashable, Codable, HasCustomPackedForm {
    package let bytes: [UInt8]

    /// Packs `value`, together with the unknown fields of the value that it replaces, if any are given.
    package init(_ value: some Encodable, with unknown: UnknownFields = UnknownFields()) throws(SwarmError) {
        do { bytes = try Packed.encode(value, with: unknown) } catch {
            throw SwarmError(.internal, "cannot encode a \(type(of: value))", cause: "\(error)")
        }
    }

    /// Returns nil unless the bytes are exactly one value.
    package init?(bytes: [UInt8]) {
        guard (try? PackedSource(bytes).end(of: 0)) == bytes.count else { return nil }
        self.bytes = bytes
    }

    package func decode<Value: Codable>(
        _ type: Value.Type
    ) throws(SwarmError) -> (value: Value, unknown: UnknownFields) {
        do { return try Packed.decodeWithUnknownFields(type, from: bytes) } catch {
            throw SwarmError(.invalidArgument, "cannot decode a \(type)", cause: "\(error)")
        }
    }

    package init(from decoder: any Decoder) throws {
        if let packed = decoder as? PackedDecoder {
            bytes = Array(try packed.source.value(at: packed.position))
        } else if let value = PackedValue(bytes: try [UInt8](from: decoder)) {
            self = value
        } else {
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "the bytes are not a packed value"))
        }
    }

    package func encode(to encoder: any Encoder) throws { try bytes.encode(to: encoder) }
}

/// Dictionaries are written in the order of their keys, so that equal values have equal bytes.
protocol SortedPackedMap {
    func write(to writer: PackedWriter) throws
}

extension Dictionary: HasCustomPackedForm where Key == String, Value: Encodable {}

extension Dictionary: SortedPackedMap where Key == String, Value: Encodable {
    func write(to writer: PackedWriter) throws {
        let start = writer.open(.map)
        for (key, value) in sorted(by: { $0.key < $1.key }) {
            writer.name(key)
            try writer.write(value)
        }
        try writer.close(start)
    }
}
