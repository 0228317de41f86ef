/// How large a value is with its aliases expanded.
package struct Extent: Sendable, Equatable {
    package var values = 1
    /// Of keys and texts.
    package var bytes = 0
    /// How many collections are nested in the value, itself included.
    var height = 0
    /// Of the longest sequence of keys that leads to a value. Each message about that value repeats it.
    var pathBytes = 0

    /// Takes time in proportion to `values`, however long the texts are.
    package init(of value: Value) {
        switch value.content {
        case .string(let text): bytes = text.utf8.count
        case .list(let items):
            height = 1
            for item in items { add(Extent(of: item)) }
        case .map(let entries):
            height = 1
            for entry in entries { add(Extent(of: entry.value), keyBytes: entry.key.utf8.count) }
        case .null, .bool, .integer, .float: bytes = value.spelling?.utf8.count ?? 0
        }
    }

    package mutating func add(_ part: Extent, keyBytes: Int = 0) {
        values += part.values
        bytes += keyBytes + part.bytes
        height = max(height, part.height + 1)
        pathBytes = max(pathBytes, keyBytes + part.pathBytes)
    }
}
