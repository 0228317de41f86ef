/// A mapping's key; keys are strings.
struct Key {
    var text: String
    /// `<<`, unquoted.
    var isMerge: Bool

    static func notText(_ value: Value) -> String {
        if let text = value.text { return "the key \(text) is \(value.kindName): put it in quotes" }
        return "a key must be a string, not \(value.kindName)"
    }
}

/// Gathers a mapping's entries.
struct MappingBuilder {
    private var entries: [Value.Entry] = []
    private var places: [String: Int] = [:]
    private var merges: [Value] = []
    private(set) var duplicates: [YAMLProblem] = []
    private(set) var repeatedMerges: [YAMLProblem] = []
    private var mergePosition: Position?

    mutating func add(_ key: Key, at position: Position, _ value: Value) {
        if key.isMerge {
            if let mergePosition { repeatedMerges.append(Self.duplicate("<<", at: position, first: mergePosition)) }
            mergePosition = position
            merges.append(value)
        } else if let place = places[key.text] {
            duplicates.append(Self.duplicate(key.text, at: position, first: entries[place].keyPosition))
        } else {
            places[key.text] = entries.count
            entries.append(Value.Entry(key: key.text, keyPosition: position, value: value))
        }
    }

    private static func duplicate(_ key: String, at position: Position, first: Position) -> YAMLProblem {
        YAMLProblem(position: position, message: "mapping key \"\(key)\" already defined at line \(first.line)")
    }

    /// The entries, with those that merge keys bring where the mapping has none of its own.
    mutating func finish() throws(YAMLProblem) -> [Value.Entry] {
        for merge in merges.reversed() {
            for source in merge.list ?? [merge] {
                guard let brought = source.entries else {
                    throw YAMLProblem(
                        position: source.position,
                        message: "map merge requires map or sequence of maps as the value")
                }
                for entry in brought where places[entry.key] == nil {
                    places[entry.key] = entries.count
                    entries.append(entry)
                }
            }
        }
        return entries
    }
}
