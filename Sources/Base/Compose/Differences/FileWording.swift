import SwarmCore
import SwarmModel

/// Puts the changed fields of one object into the words of a stack file.
struct FileWording {
    /// One line of a plan.
    struct Line: Hashable {
        var key: String
        var old: String?
        var new: String?
    }

    struct Field {
        var place: FieldPlace
        var old: Value?
        var new: Value?
    }

    /// What a file need not say about a secret or config that it adds.
    private static let fileDefaults: [String: String] = ["UID": "0", "GID": "0", "Mode": "0444"]

    let isService: Bool

    /// One for each field. It is nil where the line of another field says the same.
    func lines(for fields: [Field]) -> [Line?] {
        let changesImage: Bool = fields.contains { $0.place.path == "TaskTemplate.ContainerSpec.Image" }
        let ports: Line? = Self.ports(fields.filter { Self.list(of: $0) == "Ports" }.compactMap(\.place.item))
        var said: Set<Line> = []
        return fields.map { field in
            if changesImage, field.place.steps == [.member("Labels"), .name(StackLabel.image)] { return nil }
            let summaries: [Line] = Self.list(of: field) == "Ports" ? [ports].compactMap(\.self) : summaries(of: field)
            let telling: [Line] = summaries.filter { $0.old != $0.new }
            return (telling.isEmpty ? [own(field)] : telling).first { said.insert($0).inserted }
        }
    }

    private func own(_ field: Field) -> Line {
        let (key, member): (String, String) = (FileKey.key(field.place.steps, isService: isService), field.place.member)
        // The counter of forced updates means nothing to a user.
        if member == "ForceUpdate" { return Line(key: key, new: "new tasks") }
        func text(_ value: Value) -> String {
            if key == "shm_size", let bytes = Int64(value.string ?? "") { return FileValue.size(bytes) }
            return FileValue.text(value, member: member)
        }
        return Line(key: key, old: field.old.map(text), new: field.new.map(text))
    }

    /// The name in the API of the list whose item has the field.
    private static func list(of field: Field) -> String? {
        for case .member(let name) in (field.place.item?.steps ?? []).reversed() { return name }
        return nil
    }

    /// A port is known by its numbers, so one that changes is removed and added. One line has all of them.
    private static func ports(_ items: [FieldPlace.Item]) -> Line? {
        func text(_ ports: [Value]) -> String? {
            let texts: [String] = ports.map(FileValue.port).withoutRepeats
            return texts.isEmpty ? nil : texts.joined(separator: ", ")
        }
        return items.isEmpty
            ? nil : Line(key: "ports", old: text(items.compactMap(\.old)), new: text(items.compactMap(\.new)))
    }

    /// The lines about the whole item that include this field.
    private func summaries(of field: Field) -> [Line] {
        guard let item = field.place.item else { return [] }
        func line(_ key: String? = nil, _ text: (Value) -> String?) -> Line {
            let key: String = key ?? FileKey.key(item.steps, isService: isService)
            return Line(key: key, old: item.old.flatMap(text), new: item.new.flatMap(text))
        }
        let (member, isWhole): (String, Bool) = (field.place.member, item.old == nil || item.new == nil)
        let value: Value? = field.old ?? field.new
        switch Self.list(of: field) {
        case "Mode":
            let count: Line = line("deploy.replicas") {
                ($0["Replicated"]?["Replicas"] ?? $0["ReplicatedJob"]?["TotalCompletions"])?.text
            }
            return [line { FileValue.mode($0) }, count]
        case "Ulimits": return [line { FileValue.ulimit($0) }]
        case "Mounts":
            let isCore: Bool = field.place.steps.count == item.steps.count + 1 && member != "Consistency"
            let short: Line = line("volumes") { FileValue.mount($0) }
            guard field.place.steps.last == .name(StackLabel.namespace) else { return isCore ? [short] : [] }
            // Only an external volume lacks the stack's label.
            let key: String = FileKey.key(item.steps, isService: isService) + ".external"
            let external: Line = Line(key: key, old: String(field.old == nil), new: String(field.new == nil))
            return [short.old == short.new ? external : short]
        case "Networks" where isWhole:
            // Each service has its own name as an alias.
            return member == "Target" || value?.list?.count == 1 ? [line("networks") { $0["Target"]?.string }] : []
        case "Secrets" where isWhole, "Configs" where isWhole && isService:
            let isDefault: Bool = value.map { FileValue.text($0, member: member) } == Self.fileDefaults[member]
            guard isDefault || ["Name", "SecretName", "ConfigName"].contains(member) else { return [] }
            let hasFile: Bool = (item.old ?? item.new)?["File"] != nil
            return [line(hasFile ? nil : "credential_spec.config") { ($0["SecretName"] ?? $0["ConfigName"])?.string }]
        default: return []
        }
    }
}
