/// A record that keeps the fields that this build does not know, at any depth, from decoding to encoding.
///
/// Only ``Packed`` reads and writes them. Leave the property out of the type's `CodingKeys`.
package protocol KeepsUnknownFields: Decodable, WritesUnknownFields {
    var unknownFields: UnknownFields { get set }
}

/// The encoding half of ``KeepsUnknownFields``.
package protocol WritesUnknownFields: Encodable, HasCustomPackedForm {
    var unknownFields: UnknownFields { get }
}

/// Types that the packed writer treats specially. One protocol covers them all, so other values cost one look-up.
package protocol HasCustomPackedForm {}

/// The parts of a packed value that its type did not decode, with their places in the value.
///
/// Encoding puts each field back into the map that it came from. It is dropped only together with that map. List
/// elements are recognized by their known content; changed elements are paired in order if as many came as went.
package struct UnknownFields: Sendable, Equatable {
    fileprivate indirect enum Tree: Sendable {
        case map(fields: [(key: String, value: [UInt8])], children: [String: Tree])
        case list([(digest: UInt64, tree: Tree?)])
    }

    /// Known types nest far less deeply than this.
    private static let maximumDepth = 64
    private var tree: Tree?

    package init() {}

    /// Compares the value in `source` with `known`, which is that value after decoding and encoding.
    init(of source: PackedSource, at position: Int, known: [UInt8]) throws {
        tree = try Self.difference(source, position, PackedSource(known), 0, depth: 0)
    }

    package var isEmpty: Bool { tree == nil }

    /// The fields' paths in order, such as `Spec.Mounts[1].Quota`.
    package var paths: [String] { tree.map { Self.paths(of: $0, under: "").sorted() } ?? [] }

    /// Records are compared by their known fields only.
    package static func == (left: UnknownFields, right: UnknownFields) -> Bool { true }

    /// Writes the encoded value `known` with the unknown fields put back.
    func merge(into known: [UInt8], writer: PackedWriter) throws {
        try Self.merge(tree, PackedSource(known), 0, writer)
    }

    private static func difference(
        _ whole: PackedSource, _ position: Int, _ known: PackedSource, _ knownPosition: Int, depth: Int
    ) throws -> Tree? {
        guard depth < maximumDepth, whole.tag(at: position) == known.tag(at: knownPosition) else { return nil }
        switch whole.tag(at: position) {
        case .map:
            let knownValues = Dictionary(try known.entries(at: knownPosition)) { first, _ in first }
            var fields: [(key: String, value: [UInt8])] = []
            var children: [String: Tree] = [:]
            for (key, value) in try whole.entries(at: position) where !whole.isNull(at: value) {
                if let knownValue = knownValues[key] {
                    children[key] = try difference(whole, value, known, knownValue, depth: depth + 1)
                } else {
                    fields.append((key, Array(try whole.value(at: value))))
                }
            }
            return fields.isEmpty && children.isEmpty ? nil : .map(fields: fields, children: children)
        case .list:
            let elements = try zip(whole.elements(at: position), known.elements(at: knownPosition)).map {
                (
                    digest: Packed.digest(of: try known.value(at: $1)),
                    tree: try difference(whole, $0, known, $1, depth: depth + 1)
                )
            }
            return elements.contains { $0.tree != nil } ? .list(elements) : nil
        default: return nil
        }
    }

    private static func merge(_ tree: Tree?, _ source: PackedSource, _ position: Int, _ writer: PackedWriter) throws {
        switch (tree, source.tag(at: position)) {
        case (.map(let fields, let children), .map):
            let start = writer.open(.map)
            let entries = try source.entries(at: position)
            for (key, value) in entries {
                writer.name(key)
                try merge(children[key], source, value, writer)
            }
            for field in fields where !entries.contains(where: { $0.0 == field.key }) {
                writer.name(field.key)
                writer.append(field.value[...])
            }
            try writer.close(start)
        case (.list(let former), .list):
            let start = writer.open(.list)
            let elements = try source.elements(at: position)
            let digests = try elements.map { Packed.digest(of: try source.value(at: $0)) }
            for (element, match) in zip(elements, matches(of: digests, in: former.map(\.digest))) {
                try merge(match.flatMap { former[$0].tree }, source, element, writer)
            }
            try writer.close(start)
        default: writer.append(try source.value(at: position))
        }
    }

    /// For each element of a list, its index in the former list; nil for an element that was added.
    private static func matches(of digests: [UInt64], in former: [UInt64]) -> [Int?] {
        var unmatched = Dictionary(grouping: former.indices.reversed()) { former[$0] }
        var matches = digests.map { unmatched[$0]?.popLast() }
        let gone = unmatched.values.joined().sorted()
        let added = matches.indices.filter { matches[$0] == nil }
        if gone.count == added.count { for (new, old) in zip(added, gone) { matches[new] = old } }
        return matches
    }

    private static func paths(of tree: Tree, under path: String) -> [String] {
        switch tree {
        case .map(let fields, let children):
            let prefix = path.isEmpty ? "" : path + "."
            return fields.map { prefix + $0.key } + children.flatMap { paths(of: $1, under: prefix + $0) }
        case .list(let elements):
            return elements.enumerated().flatMap { index, element in
                element.tree.map { paths(of: $0, under: "\(path)[\(index)]") } ?? []
            }
        }
    }
}

extension WritesUnknownFields {
    /// `value` must be of this type. A cast to the protocol would copy it to the heap.
    static func unknownFields<Value>(of value: Value) -> UnknownFields {
        Packed.same(value, as: Self.self).unknownFields
    }
}

extension Packed {
    /// Decodes a value of any type, and returns the fields that the type does not know beside it.
    package static func decodeWithUnknownFields<Value: Codable>(
        _ type: Value.Type, from bytes: [UInt8]
    ) throws -> (value: Value, unknown: UnknownFields) {
        let source = PackedSource(bytes)
        let value = try source.readAll(type)
        guard source.unreadFields > 0 else { return (value, UnknownFields()) }
        return (value, try UnknownFields(of: source, at: 0, known: encode(value)))
    }

    /// Encodes a value together with fields from ``decodeWithUnknownFields(_:from:)``.
    package static func encode(_ value: some Encodable, with unknown: UnknownFields) throws -> [UInt8] {
        let known = try encode(value)
        let writer = PackedWriter(expecting: known.count)
        try unknown.merge(into: known, writer: writer)
        return writer.bytes
    }

    /// A hash of packed bytes that is the same in every process (FNV-1a, then mixed). It is not cryptographic.
    package static func digest(of bytes: ArraySlice<UInt8>) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        hash = (hash ^ hash >> 29) &* 0x94D0_49BB_1331_11EB
        return hash ^ hash >> 32
    }
}

extension PackedSource {
    func value(at position: Int) throws -> ArraySlice<UInt8> { bytes[position..<(try end(of: position))] }

    /// A map's keys, each with the position of its value.
    fileprivate func entries(at position: Int) throws -> [(String, Int)] {
        var entries: [(String, Int)] = []
        try forEachEntry(at: position) { key, value in entries.append((try string(key), value)) }
        return entries
    }

    /// The positions of a list's elements.
    fileprivate func elements(at position: Int) throws -> [Int] {
        let content = try content(at: position)
        var positions: [Int] = []
        var next = content.lowerBound
        while next < content.upperBound {
            positions.append(next)
            next = try end(of: next)
        }
        return positions
    }
}
