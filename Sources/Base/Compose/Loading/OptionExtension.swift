import SwarmCore
import SwarmModel

/// Turns a service's `x-swarmd` and `runtime` into `com.swarmd.*` labels under `deploy.labels`.
struct OptionExtension {
    static let key = "x-swarmd"

    /// False while values may still contain variables.
    private let checksValues: Bool
    private var diagnostics: [Diagnostic] = []
    private var labels = Value(.map([]), at: Position(file: ""))

    /// Rewrites every service of a merged document, and returns what is wrong.
    static func expand(_ document: inout Value, checksValues: Bool) -> [Diagnostic] {
        guard var services = document["services"]?.entries else { return [] }
        var expansion = OptionExtension(checksValues: checksValues)
        for index in services.indices {
            expansion.expand(&services[index].value, path: "services.\(services[index].key)")
        }
        document["services"]?.content = .map(services)
        return expansion.diagnostics
    }

    /// For `--strict`, which drops the key as Docker's client does.
    static func warningsForDocker(_ document: Value) -> [Diagnostic] {
        (document["services"]?.entries ?? []).filter { $0.value[key] != nil }.map { service in
            Diagnostic(
                .optionsUnderStrict, at: service.value.keyPosition(key), path: "services.\(service.key).\(key)",
                "is ignored with --strict, as by docker stack deploy; use com.swarmd.* keys in deploy.labels")
        }
    }

    private mutating func expand(_ service: inout Value, path: String) {
        if let deploy = service["deploy"], deploy[Self.key] != nil {
            fail(deploy.keyPosition(Self.key), "\(path).deploy.\(Self.key)", "belongs on the service, not under deploy")
        }
        expandRuntime(&service, path: path)
        guard let options = service[Self.key] else { return }
        let position = service.keyPosition(Self.key)
        service[Self.key] = nil
        guard !options.isNull else { return }
        guard let entries = options.entries else {
            return fail(options.position, "\(path).\(Self.key)", "must be a mapping, not \(options.kindName)")
        }
        editLabels(of: &service, at: position) {
            for entry in entries where entry.key != MeshSettings.key {
                $0.add(entry, key: entry.key, path: "\(path).\(Self.key)")
            }
        }
        // The mesh is no label. It stays as written until the translation.
        let mesh: [Value.Entry] = entries.filter { $0.key == MeshSettings.key }
        if !mesh.isEmpty { service[Self.key] = Value(.map(mesh), at: position) }
    }

    private mutating func expandRuntime(_ service: inout Value, path: String) {
        guard let entry = service.entries?.first(where: { $0.key == "runtime" }) else { return }
        service["runtime"] = nil
        // An unset variable leaves the choice to the node.
        guard entry.value.string != "" else { return }
        editLabels(of: &service, at: entry.keyPosition) {
            $0.add(entry, key: "container.runtime", path: path, place: "\(path).runtime")
        }
    }

    private mutating func editLabels(of service: inout Value, at position: Position, _ edit: (inout Self) -> Void) {
        var deploy = service["deploy"] ?? Value(.map([]), at: position)
        labels = deploy["labels"] ?? Value(.map([]), at: position)
        edit(&self)
        guard labels.entries?.isEmpty == false else { return }
        deploy["labels"] = labels
        service["deploy"] = deploy
    }

    /// `key` is the entry's dotted name below `x-swarmd`.
    private mutating func add(_ entry: Value.Entry, key: String, path: String, place: String? = nil) {
        let (value, place) = (entry.value, place ?? "\(path).\(key)")
        guard let row = ServiceOptionTable.row(label: ServiceOptionTable.prefix + key) else {
            let isFeature = ServiceOptionTable.rows.contains { $0.key.hasPrefix(key + ".") }
            if key.hasPrefix(MeshSettings.key + ".") {
                fail(entry.keyPosition, place, "must be nested, as in mesh: {port: 8080}")
            } else if let children = value.entries, isFeature || !children.isEmpty {
                for child in children { add(child, key: "\(key).\(child.key)", path: path) }
            } else if !(isFeature && value.isNull) {
                // The search compares the key with every option, and only so many errors are shown.
                guard diagnostics.count < StackLimits.diagnosticsMax else {
                    return fail(entry.keyPosition, place, "is not an option")
                }
                let nearest = OptionValidation.nearestKey(to: key)
                fail(entry.keyPosition, place, "is not an option; the nearest one is \(nearest)")
            }
            return
        }
        guard !value.isNull else { return }
        let items = (row.syntax.form == .list ? value.list : nil) ?? [value]
        let texts = items.compactMap { $0.bool == nil ? $0.spelling ?? $0.text : $0.text }
        guard texts.count == items.count else {
            return fail(value.position, place, "must be \(row.syntax.expectation)")
        }
        let text = texts.joined(separator: ",")
        if checksValues, !row.isSwitchedOff(by: text) {
            do throws(SwarmError) { try row.check(text) } catch { return fail(value.position, place, error.message) }
        }
        if let other = labels[row.label], !row.agree(text, other.text ?? "") {
            return fail(
                value.position, place,
                "is \(text), but \(row.label) is \(other.text ?? "") at \(other.position); keep only one of them")
        }
        labels[row.label] = Value(.string(text), at: value.position)
    }

    private mutating func fail(_ position: Position, _ path: String, _ message: String) {
        diagnostics.append(Diagnostic(.error, at: position, path: path, message))
    }
}
