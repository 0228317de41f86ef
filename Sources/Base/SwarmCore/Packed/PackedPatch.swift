/// The fields in which one packed value differs from another. Maps are compared key by key, and lists as a whole.
package struct PackedPatch: Sendable, Equatable, Codable {
    private struct Edit: Sendable, Equatable, Codable {
        var path: [String]
        /// Nil removes the field.
        var value: PackedValue?

        enum CodingKeys: String, CodingKey {
            case path = "Path"
            case value = "Value"
        }
    }

    private var edits: [Edit] = []

    /// The patch that turns `source` into `target`.
    package init(from source: PackedValue, to target: PackedValue) throws {
        try compare(source, target, at: [])
    }

    package init(from decoder: any Decoder) throws { edits = try decoder.singleValueContainer().decode([Edit].self) }

    package func encode(to encoder: any Encoder) throws {
        var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
        try container.encode(edits)
    }

    /// The changed fields in order, such as `TaskTemplate.ContainerSpec.Image`.
    package var paths: [String] { edits.map { $0.path.joined(separator: ".") } }

    /// The keys of a changed map come out sorted, so compare results after decoding them.
    package func applied(to value: PackedValue) throws -> PackedValue {
        try Self.apply(edits, to: value, depth: 0) ?? value
    }

    private mutating func compare(_ source: PackedValue?, _ target: PackedValue?, at path: [String]) throws {
        guard source != target else { return }
        guard let old = try Self.fields(of: source), let new = try Self.fields(of: target) else {
            return edits.append(Edit(path: path, value: target))
        }
        for key in Set(old.keys).union(new.keys).sorted() { try compare(old[key], new[key], at: path + [key]) }
    }

    private static func apply(_ edits: [Edit], to value: PackedValue?, depth: Int) throws -> PackedValue? {
        guard !edits.isEmpty else { return value }
        if let whole = edits.first(where: { $0.path.count == depth }) { return whole.value }
        var map: [String: PackedValue] = try fields(of: value) ?? [:]
        for (key, own) in Dictionary(grouping: edits, by: { $0.path[depth] }) {
            map[key] = try apply(own, to: map[key], depth: depth + 1)
        }
        return try PackedValue(map)
    }

    /// Nil unless the value is a map.
    private static func fields(of value: PackedValue?) throws -> [String: PackedValue]? {
        guard let value, value.bytes.first == Packed.Tag.map.rawValue else { return nil }
        let source: PackedSource = PackedSource(value.bytes)
        var map: [String: PackedValue] = [:]
        try source.forEachEntry(at: 0) { key, position in
            map[try source.string(key)] = PackedValue(bytes: Array(try source.value(at: position)))
        }
        return map
    }
}
