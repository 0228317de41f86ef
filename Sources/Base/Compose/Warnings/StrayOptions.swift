import SwarmModel

/// Finds swarmd's options where they have no effect: under a misspelt prefix, or anywhere but on a service.
struct StrayOptions {
    /// Mappings whose keys are names that the user chose.
    private static let labelKeys: Set<String> = ["labels", "annotations", "environment"]

    private var found: [Diagnostic] = []
    /// The places of the values that services have. An alias keeps the places of its anchor.
    private var used: Set<Position> = []

    /// `written` is the merged document before profiles and `x-swarmd` have left it.
    static func warnings(_ document: Value, written: Value) -> [Diagnostic] {
        var check: StrayOptions = StrayOptions()
        for service in written["services"]?.entries ?? [] {
            check.used.formUnion(leaves(of: service.value, named: "").map(\.position))
        }
        for entry in document.entries ?? [] {
            if !entry.key.hasPrefix("x-") {
                for object in entry.value.entries ?? [] { check.visit(object.value, Path([entry.key, object.key])) }
            } else if !leaves(of: entry.value, named: "").contains(where: { check.used.contains($0.position) }) {
                check.visitExtension(entry, in: Path())
            }
        }
        return check.found
    }

    private mutating func visit(_ value: Value, _ path: Path) {
        for (index, item) in (value.list ?? []).enumerated() where item.entries != nil { visit(item, path.item(index)) }
        for entry in value.entries ?? [] {
            if entry.key.hasPrefix("x-") {
                visitExtension(entry, in: path)
            } else if Self.labelKeys.contains(entry.key) {
                for label in entry.value.entries ?? [] { visitLabel(label, in: path.key(entry.key)) }
            } else {
                visit(entry.value, path.key(entry.key))
            }
        }
    }

    private mutating func visitExtension(_ entry: Value.Entry, in path: Path) {
        let inService: [String]? = Self.keysInService(path)
        // `OptionExtension` reads the one and refuses the other.
        if entry.key == OptionExtension.key, inService == [] || inService == ["deploy"] { return }
        // A mount's choice is checked with the mount.
        if entry.key == OptionExtension.key, inService?.first == "volumes", inService?.count == 2,
            entry.value.entries?.map(\.key) == ["as"]
        {
            return
        }
        let key: String? = Self.leaves(of: entry.value, named: entry.key).lazy
            .compactMap { OptionSpelling.key(meantBy: $0.name) }.first
        guard key != nil || entry.key.lowercased() == OptionExtension.key else { return }
        let example: String = OptionExtension.key + (key.map { ": {\($0): ...}" } ?? "")
        if inService == [] {
            add(.misspeltOptionKey, entry, path, "write \(example)")
        } else {
            add(.misplacedOptionKey, entry, path, "options belong on \(Self.owner(path)), as \(example)")
        }
    }

    private mutating func visitLabel(_ entry: Value.Entry, in path: Path) {
        let isInPlace: Bool = Self.keysInService(path) == ["deploy", "labels"]
        // The daemon refuses an unknown label with the right prefix.
        if isInPlace, entry.key.hasPrefix(ServiceOptionTable.prefix) { return }
        guard let label = OptionSpelling.label(meantBy: entry.key) else { return }
        if isInPlace {
            add(.misspeltOptionLabel, entry, path, "write \(label)")
        } else {
            add(.misplacedOptionLabel, entry, path, "put \(label) into deploy.labels of \(Self.owner(path))")
        }
    }

    private mutating func add(_ kind: WarningKind, _ entry: Value.Entry, _ path: Path, _ remedy: String) {
        found.append(
            Diagnostic(kind, at: entry.keyPosition, path: "\(path.key(entry.key))", "has no effect: \(remedy)"))
    }

    /// Nil outside a service.
    private static func keysInService(_ path: Path) -> [String]? {
        path.keys.first == "services" ? Array(path.keys.dropFirst(2)) : nil
    }

    private static func owner(_ path: Path) -> String {
        switch path.keys.first {
        case nil: "each service"
        case "services": "the service"
        case "volumes": "the service that mounts the volume"
        default: "the services that use this"
        }
    }

    /// The values that have no keys below them, with their dotted names.
    private static func leaves(of value: Value, named name: String) -> [(name: String, position: Position)] {
        guard let entries = value.entries, !entries.isEmpty else { return [(name, value.position)] }
        return entries.flatMap { leaves(of: $0.value, named: name.isEmpty ? "" : "\(name).\($0.key)") }
    }
}
