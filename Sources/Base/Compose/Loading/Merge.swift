import SwarmCore

/// Lays one file's tree over another's; both are in canonical form.
///
/// The result keeps the later tree's `!reset` and `!override`. They apply to everything below their file: what it
/// includes, what it extends, and earlier files.
struct Merge {
    let dialect: Dialect

    /// Two files' trees.
    func files(_ base: Value, _ over: Value) -> Value {
        guard dialect == .docker else { return object(base.withoutDirectives, over, TopShape.object) }
        var result = base
        for entry in over.entries ?? [] {
            switch entry.key {
            case "services":
                result[entry.key] = base[entry.key].map { services($0, entry.value) } ?? entry.value
            case "networks", "volumes", "secrets", "configs":
                result[entry.key] = replaced(base[entry.key], entry.value)
            default: continue
            }
        }
        return result
    }

    /// Docker's: what both have is the later's as a whole.
    private func replaced(_ base: Value?, _ over: Value) -> Value {
        guard var result = base else { return over }
        var table = EntryTable(base)
        for entry in over.entries ?? [] { table.set(entry.key, to: entry.value) }
        result.content = .map(table.entries)
        return result
    }

    private func services(_ base: Value, _ over: Value) -> Value {
        keyed(base, over) { service($0, $1) }
    }

    /// Two services, as for two files and for `extends`.
    func service(_ base: Value, _ over: Value) -> Value {
        var result = object(base, over, ServiceShape.object)
        guard dialect == .docker else { return result }
        // Docker sorts what it merges by key, even where the later file says nothing of it.
        for (key, field) in [
            ("ports", "published"), ("volumes", "target"), ("secrets", "source"), ("configs", "source"),
        ] {
            if let items = result[key], base[key]?.isZero(.ports) == false {
                result[key] = unique(items, by: field)
            }
        }
        return result
    }

    /// Two definitions of one name in a section such as `volumes`.
    func definition(in section: String, _ base: Value, _ over: Value) -> Value {
        guard case .map(let shape, _)? = TopShape.object[section]?.shape else { return over }
        return value(base, over, Row(key: "", shape: shape)) ?? base
    }

    // MARK: By shape

    private func object(_ base: Value, _ over: Value, _ shape: ObjectShape) -> Value {
        guard base.entries != nil, let entries = over.entries else { return over }
        var table = EntryTable(base)
        for var entry in entries {
            guard let old = table[entry.key], !replaces(entry.value) else {
                table.set(entry)
                continue
            }
            guard let merged = value(old, entry.value, shape[entry.key] ?? Row(key: entry.key, shape: .anything))
            else { continue }
            entry.value = merged
            table.set(entry)
        }
        return Value(.map(table.entries), at: base.position, directive: over.directive)
    }

    private func replaces(_ value: Value) -> Bool { dialect == .specification && value.directive != nil }

    /// Nil: the old value stands.
    private func value(_ base: Value, _ over: Value, _ row: Row) -> Value? {
        switch row.shape {
        case .object(let shape):
            return row.key == "logging" ? logging(base, over, shape) : object(base, over, shape)
        case .orNull(let inner):
            if over.isNull { return nil }
            if base.isNull { return over }
            return value(base, over, Row(key: row.key, shape: inner, keepsZero: row.keepsZero))
        case .map(let inner, _):
            return keyed(base, over) { value($0, $1, Row(key: "", shape: inner)) ?? $0 }
        case .keyValues(let isPointer): return keyValues(base, over, isPointer: isPointer && dialect == .docker)
        case .options:
            return row.key == "driver_opts" && dialect == .docker ? base : keyValues(base, over, isPointer: false)
        case .words: return dialect == .docker && over.isZero(row.shape) ? nil : over
        case .test: return dialect == .docker ? appended(base, over) : over
        case .ulimits: return keyed(base, over) { dialect == .docker ? $1 : object($0, $1, FormShapes.ulimit) }
        case .list, .strings, .hosts, .expose, .envFiles, .ports, .mounts, .fileReferences:
            return dialect == .docker ? appended(base, over) : list(base, over, row)
        case .attachments: return keyed(base, over) { attachment($0, $1) }
        case .dependencies: return dependencies(base, over)
        case .build: return object(base, over, FormShapes.build)
        case .anything, .includes: return anything(base, over)
        default:
            let overridesWithZero = dialect == .specification || (row.keepsZero && row.shape.isNumeric)
            return overridesWithZero || !over.isZero(row.shape) ? over : nil
        }
    }

    private func keyed(_ base: Value, _ over: Value, _ merge: (Value, Value) -> Value) -> Value {
        guard let old = base.entries, let new = over.entries else { return over }
        var entries = old
        var places = Dictionary(old.enumerated().map { ($1.key, $0) }) { first, _ in first }
        for entry in new {
            if let place = places[entry.key] {
                entries[place].value = replaces(entry.value) ? entry.value : merge(entries[place].value, entry.value)
            } else {
                places[entry.key] = entries.count
                entries.append(entry)
            }
        }
        return Value(.map(entries), at: base.position)
    }

    /// - Parameter isPointer: whether an empty later value counts as none.
    private func keyValues(_ base: Value, _ over: Value, isPointer: Bool) -> Value {
        keyed(base, over) { isPointer && $1.isZero(.string) ? $0 : $1 }
    }

    private func logging(_ base: Value, _ over: Value, _ shape: ObjectShape) -> Value {
        guard let driver = over["driver"]?.string, let old = base["driver"]?.string, driver != old else {
            return object(base, over, shape)
        }
        return over
    }

    private func attachment(_ base: Value, _ over: Value) -> Value {
        if over.isNull { return base }
        if base.isNull { return over }
        guard dialect == .docker else { return object(base, over, FormShapes.attachment) }
        var result = base
        result["aliases"] = over["aliases"]
        for key in ["ipv4_address", "ipv6_address"] {
            if let value = over[key], !value.isZero(.string) { result[key] = value }
        }
        return result
    }

    private func dependencies(_ base: Value, _ over: Value) -> Value {
        if base.list != nil && over.list != nil {
            return dialect == .docker ? appended(base, over) : withoutRepeats(appended(base, over))
        }
        return keyed(longForm(base), longForm(over)) { object($0, $1, FormShapes.dependency) }
    }

    /// A name in a list is required, whatever an earlier file says of it.
    private func longForm(_ dependencies: Value) -> Value {
        guard dependencies.list != nil, var entries = Dependencies.mapping(dependencies).entries else {
            return dependencies
        }
        for (index, entry) in entries.enumerated() {
            entries[index].value["required"] = Value(.bool(true), at: entry.keyPosition)
        }
        return Value(.map(entries), at: dependencies.position)
    }

    private func anything(_ base: Value, _ over: Value) -> Value {
        if base.entries != nil && over.entries != nil { return keyed(base, over) { anything($0, $1) } }
        guard let old = base.list, let new = over.list else { return over }
        // A file that is included twice must not run its hooks twice.
        let known = Set(old.map(\.fingerprint))
        return Value(.list(old + new.filter { !known.contains($0.fingerprint) }), at: base.position)
    }

    // MARK: Lists

    private func appended(_ base: Value, _ over: Value) -> Value {
        Value(.list((base.list ?? []) + (over.list ?? [])), at: base.position)
    }

    private func withoutRepeats(_ list: Value) -> Value {
        Value(.list((list.list ?? []).withoutRepeats(by: \.fingerprint)), at: list.position)
    }

    private func list(_ base: Value, _ over: Value, _ row: Row) -> Value {
        let (old, new) = (base.list ?? [], over.list ?? [])
        // Only a network's `ipam` has a list of this name.
        guard row.key != "config" else { return Value(.list(pools(old, new)), at: over.position) }
        return Value(.list(ListMerge.items(old, new, key: row.key)), at: base.position)
    }

    /// The later pools replace the earlier ones. One with the same subnet keeps the settings that it does not name.
    private func pools(_ old: [Value], _ new: [Value]) -> [Value] {
        let bySubnet = Dictionary(old.map { ($0["subnet"]?.string, $0) }) { first, _ in first }
        return new.map { pool in bySubnet[pool["subnet"]?.string].map { anything($0, pool) } ?? pool }
    }

    /// The normalized path if the field is an absolute `target`, so that `/db/` overrides `/db`.
    private func mountPoint(of item: Value, _ field: String) -> String? {
        guard field == "target", let path = item[field]?.string, path.hasPrefix("/") else { return nil }
        return FilePath.clean(path)
    }

    /// Docker's: the last of the items with an equal field, in the field's order.
    private func unique(_ list: Value, by field: String) -> Value {
        var last: [String: Value] = [:]
        for item in list.list ?? [] { last[mountPoint(of: item, field) ?? item[field]?.text ?? ""] = item }
        let items =
            field == "published"
            ? last.values.sorted { ($0[field]?.integer ?? 0) < ($1[field]?.integer ?? 0) }
            : last.sorted { Array($0.key.utf8).lexicographicallyPrecedes(Array($1.key.utf8)) }.map(\.value)
        return Value(.list(items), at: list.position)
    }
}

extension Shape {
    var isNumeric: Bool {
        switch self {
        case .integer, .number, .truncated: true
        default: false
        }
    }
}

extension Value {
    /// A path that was made absolute keeps its spelling.
    var withoutDirective: Value {
        var value = Value(content, at: position)
        if string != nil { value.spelling = spelling }
        return value
    }

    /// Without what `!reset` takes away, and without directives, when there is no earlier file to apply them to.
    var withoutDirectives: Value {
        var value = withoutDirective
        switch content {
        case .map(let entries):
            value.content = .map(
                entries.compactMap { entry in
                    if entry.value.directive == .reset { return nil }
                    var entry = entry
                    entry.value = entry.value.withoutDirectives
                    return entry
                })
        case .list(let items):
            value.content = .list(items.compactMap { $0.directive == .reset ? nil : $0.withoutDirectives })
        default: break
        }
        return value
    }
}

/// `depends_on` in either form.
enum Dependencies {
    /// The long form: each name with its `condition`.
    static func mapping(_ value: Value) -> Value {
        guard let names = value.list else { return value }
        let entries = names.compactMap { name -> Value.Entry? in
            guard let text = name.string else { return nil }
            let condition = Value.Entry(
                key: "condition", keyPosition: name.position,
                value: Value(.string("service_started"), at: name.position))
            return Value.Entry(
                key: text, keyPosition: name.position, value: Value(.map([condition]), at: name.position))
        }
        return Value(.map(entries), at: value.position)
    }
}
