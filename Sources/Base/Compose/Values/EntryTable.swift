/// A mapping's entries in their order, for many look-ups and changes. A `Value` searches all of its entries each time.
struct EntryTable {
    private(set) var entries: [Value.Entry]
    private var places: [String: Int] = [:]

    init(_ mapping: Value? = nil) {
        entries = mapping?.entries ?? []
        for (place, entry) in entries.enumerated().reversed() { places[entry.key] = place }
    }

    subscript(key: String) -> Value? { places[key].map { entries[$0].value } }

    /// Replaces the entry with that key in its place, or appends it.
    mutating func set(_ entry: Value.Entry) {
        if let place = places[entry.key] {
            entries[place] = entry
        } else {
            places[entry.key] = entries.count
            entries.append(entry)
        }
    }

    /// A key that is there already keeps its position in the file.
    mutating func set(_ key: String, to value: Value) {
        set(
            Value.Entry(
                key: key, keyPosition: places[key].map { entries[$0].keyPosition } ?? value.position, value: value))
    }
}

/// The services, networks, volumes, secrets and configs of a document, by their keys.
struct Definitions {
    private var sections: [String: EntryTable] = [:]

    init(_ document: Value) {
        for section in References.sections { sections[section] = EntryTable(document[section]) }
    }

    subscript(section: String, key: String) -> Value? { sections[section]?[key] }
}
