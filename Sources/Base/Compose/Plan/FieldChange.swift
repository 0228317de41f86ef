import SwarmModel

/// One field of an object that is to become another. A value that may be a password is a placeholder.
package struct FieldChange: Sendable, Hashable, Encodable {
    /// Under Docker's names: `TaskTemplate.ContainerSpec.Env[MODE]`.
    package var path: String
    /// Nil: there was none.
    package var old: String?
    /// Nil: there will be none.
    package var new: String?

    /// As a stack file has it: `environment.MODE`. Nil if the words of another field include this one, as `8080:80`
    /// includes a port's protocol.
    package var key: String?
    /// As a stack file spells it.
    package var oldValue: String?
    package var newValue: String?
    /// What the placeholders stand for.
    private var hidden: [String?]?

    enum CodingKeys: String, CodingKey {
        case path = "Path", old = "Old", new = "New", key = "Key", oldValue = "OldValue", newValue = "NewValue"
    }

    /// For values that a stack file spells alike. Without a `key`, it is that of the members in `path`.
    package init(path: String, key: String? = nil, old: String?, new: String?) {
        let steps: [FieldPlace.Step] = path.split(separator: ".").map { .member(String($0)) }
        let line = FileWording.Line(key: key ?? FileKey.key(steps, isService: false), old: old, new: new)
        self.init(path: path, old: old, new: new, words: line)
    }

    fileprivate init(path: String, old: String?, new: String?, words: FileWording.Line?) {
        (self.path, self.old, self.new) = (path, old, new)
        (key, oldValue, newValue) = (words?.key, words?.old, words?.new)
    }

    private var values: [String?] {
        get { [old, new, oldValue, newValue] }
        set(all) { (old, new, oldValue, newValue) = (all[0], all[1], all[2], all[3]) }
    }

    fileprivate mutating func hideValues() {
        hidden = values
        values = values.map { $0.map { _ in Redaction.placeholder } }
    }

    mutating func showValues() { values = hidden ?? values }

    /// `deploy.replicas: 1 -> 2`.
    package var line: String? { key.map { "\($0): \(oldValue ?? "(none)") -> \(newValue ?? "(none)")" } }
}

/// Compares objects field by field, where what is absent and what says nothing are the same.
enum SpecDifference {
    static func changes(from old: some Encodable, to new: some Encodable) -> [FieldChange] {
        let (before, after) = (SpecTree.make(old), SpecTree.make(new))
        let changed = fields(from: before, to: after)
        guard !changed.isEmpty else { return [] }
        let hidden = Set(hiddenPaths(of: old, before) + hiddenPaths(of: new, after))
        return zip(changed, FileWording(isService: old is ServiceSpec).lines(for: changed)).map { field, words in
            let path: String = field.place.path
            var change = FieldChange(path: path, old: field.old.map(text), new: field.new.map(text), words: words)
            if hidden.contains(path) { change.hideValues() }
            return change
        }
    }

    private static func fields(from old: Value, to new: Value) -> [Field] {
        var fields: [Field] = []
        compare(old, new, FieldPlace(), &fields)
        return fields
    }

    /// The fields that a redaction changes.
    private static func hiddenPaths(of object: some Encodable, _ tree: Value) -> [String] {
        guard var copy = object as? any Encodable & Redactable else { return [] }
        copy.redact(.forLogs)
        return fields(from: tree, to: SpecTree.make(copy)).map(\.place.path)
    }

    private typealias Field = FileWording.Field

    /// Fields in which zero and nothing differ: nothing stands for a default that is not zero.
    private static let meaningfulZeros: Set<String> = [
        "Replicas", "MaxConcurrent", "TotalCompletions", "StopGracePeriod", "Parallelism",
    ]
    /// What distinguishes the items of a list of objects.
    private static let identities: [String: [String]] = [
        "Mounts": ["Target"], "Secrets": ["File.Name"], "Configs": ["File.Name"],
        "Networks": ["Target"], "Ports": ["TargetPort", "PublishedPort", "Protocol"], "Ulimits": ["Name"],
    ]
    /// Lists of `KEY=VALUE` texts.
    private static let assignments: Set<String> = ["Env"]
    /// Lists of texts in which order means nothing.
    private static let sets: Set<String> = ["CapabilityAdd", "CapabilityDrop", "Aliases", "Groups"]

    private static func isNothing(_ value: Value?, _ name: Substring, _ path: String) -> Bool {
        guard let value else { return true }
        switch value.content {
        case .null: return true
        case .bool(let flag): return !flag
        case .string(let text): return text.isEmpty
        case .integer(let number): return number == 0 && !isMeaningful(name, path)
        case .float(let number): return number == 0
        case .list(let items): return items.isEmpty
        case .map(let entries):
            // A mode is named by an object without members.
            if path.hasPrefix("Mode.") { return false }
            return entries.allSatisfy { isNothing($0.value, Substring($0.key), path + "." + $0.key) }
        }
    }

    private static func isMeaningful(_ name: Substring, _ path: String) -> Bool {
        meaningfulZeros.contains(String(name)) || path.hasSuffix("RestartPolicy.Delay")
            || path.hasSuffix("File.Mode")
    }

    private static func compare(_ old: Value?, _ new: Value?, _ place: FieldPlace, _ changes: inout [Field]) {
        // Most of what is compared has not changed, and needs no path to say so.
        if let old, let new, old.hasSameContent(as: new) { return }
        let (name, path) = (place.member[...], place.path)
        let (isOldNothing, isNewNothing) = (isNothing(old, name, path), isNothing(new, name, path))
        if isOldNothing && isNewNothing { return }
        let keys = Set((old?.entries ?? []).map(\.key) + (new?.entries ?? []).map(\.key)).sorted()
        if !keys.isEmpty {
            let isFree = ["Labels", "Options", "DriverOpts", "Sysctls", "AuxiliaryAddresses"].contains(String(name))
            let outer = path == "Mode" ? place.asItem(old, new) : place
            let (left, right) = (members(old), members(new))
            for key in keys {
                if isFree {
                    note(left[key], right[key], outer.adding(.name(key)), &changes)
                } else {
                    compare(left[key], right[key], outer.adding(.member(key)), &changes)
                }
            }
            return
        }
        if let lists = lists(old, new) { return compare(lists.0, lists.1, String(name), place, &changes) }
        note(isOldNothing ? nil : old, isNewNothing ? nil : new, place, &changes)
    }

    private static func members(_ value: Value?) -> [String: Value] {
        Dictionary((value?.entries ?? []).map { ($0.key, $0.value) }) { first, _ in first }
    }

    private static func lists(_ old: Value?, _ new: Value?) -> ([Value], [Value])? {
        guard old?.list != nil || new?.list != nil else { return nil }
        return (old?.list ?? [], new?.list ?? [])
    }

    private static func compare(
        _ old: [Value], _ new: [Value], _ name: String, _ place: FieldPlace, _ changes: inout [Field]
    ) {
        if assignments.contains(name) {
            let (left, right) = (assigned(old), assigned(new))
            for key in Set(left.keys).union(right.keys).sorted() {
                note(left[key], right[key], place.adding(.name(key)), &changes)
            }
        } else if let fields = identities[name], (old + new).allSatisfy({ $0.entries != nil }) {
            let (left, right) = (identified(old, fields), identified(new, fields))
            for key in Set(left.keys).union(right.keys).sorted() {
                compare(left[key], right[key], place.adding(.name(key)).asItem(left[key], right[key]), &changes)
            }
        } else {
            let isSet = sets.contains(name)
            let (left, right) = (isSet ? sorted(old) : old, isSet ? sorted(new) : new)
            let isSame = left.count == right.count && zip(left, right).allSatisfy { $0.hasSameContent(as: $1) }
            if !isSame {
                note(
                    old.isEmpty ? nil : Value(.list(old), at: old[0].position),
                    new.isEmpty ? nil : Value(.list(new), at: new[0].position), place, &changes)
            }
        }
    }

    private static func sorted(_ items: [Value]) -> [Value] { items.sorted { $0.fingerprint < $1.fingerprint } }

    private static func assigned(_ items: [Value]) -> [String: Value] {
        var result: [String: Value] = [:]
        for item in items {
            let parts = (item.string ?? "").split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let content: Value.Content = parts.count == 2 ? .string(String(parts[1])) : .null
            result[String(parts[0])] = Value(content, at: item.position)
        }
        return result
    }

    private static func identified(_ items: [Value], _ fields: [String]) -> [String: Value] {
        let fields = fields.map { $0.split(separator: ".").map(String.init) }
        var (result, repeats): ([String: Value], [String: Int]) = ([:], [:])
        for item in items {
            let parts = fields.map { keys in keys.reduce(item as Value?) { $0?[$1] }?.text ?? "" }
            var name = parts.filter { !$0.isEmpty }.joined(separator: ",")
            // Items alike in their identity are told apart by their order.
            let base = name
            while result[name] != nil {
                repeats[base, default: 0] += 1
                name = base + "+" + (repeats[base] == 1 ? "" : "\(repeats[base] ?? 0)")
            }
            result[name] = item
        }
        return result
    }

    private static func note(_ old: Value?, _ new: Value?, _ place: FieldPlace, _ changes: inout [Field]) {
        if old.map(text) != new.map(text) { changes.append(Field(place: place, old: old, new: new)) }
    }

    /// A value on one line.
    static func text(_ value: Value) -> String {
        switch value.content {
        case .list(let items): "[" + items.map(text).joined(separator: ", ") + "]"
        case .map(let entries): "{" + entries.map { "\($0.key): \(text($0.value))" }.joined(separator: ", ") + "}"
        case .null: "null"
        default: value.text ?? ""
        }
    }
}
