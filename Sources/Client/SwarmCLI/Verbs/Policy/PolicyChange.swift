import SwarmClient
import SwarmCore

/// A stack's policy as `policy set` edits it: what no flag names stays as it is. The daemon validates the result.
struct PolicyChange: Encodable, Sendable, Equatable {
    static let flags: [Flag] = [
        Flag("level", .string, "Admission level (\"privileged\", \"baseline\", \"restricted\", \"inherit\")"),
        Flag("mode", .string, "Refuse violations of the level, or only warn (\"enforce\", \"warn\", \"inherit\")"),
        Flag("cpus", .cpus, "CPU quota of the stack (0 to remove it)"),
        Flag("memory", .bytes, "Memory quota of the stack (0 to remove it)"),
        Flag(
            "share", .list(),
            "Let the stack use a name from outside it (network|secret|config|volume|runtime|image|host|port:NAME)"),
        Flag("unshare", .list(), "Remove an entry of --share"),
        Flag("allow", .list(), "Exempt the stack from one rule of its level, such as host-port"),
        Flag("disallow", .list(), "Remove an entry of --allow"),
        Flag("allow-to", .list(), "Egress list that all services and builds must keep to (\"any\", \"inherit\")"),
        Flag("allow-from", .list(), "Allow list of the services that have none, such as ./* (\"any\", \"inherit\")"),
        Flag("metadata", .string, "Access to a cloud's metadata service (\"allow\", \"deny\", \"inherit\")"),
        Flag("weight", .string, "Weight of the stack's share when tasks wait for room (1 to 1000, \"inherit\")"),
        Flag("max-priority", .string, "Highest placement.priority of its services (-100 to 100, \"inherit\")"),
    ]

    var level: String?
    var mode: String?
    var allowed: [String]?
    var shared: [String]?
    var nanoCPUs: Int64?
    var memoryBytes: Int64?
    var allowTo: String?
    var allowFrom: String?
    var metadata: String?
    var weight: Int64?
    var maxPriority: Int64?

    init() {}

    init(_ stored: JSONValue) {
        (level, mode) = (stored["Level"]?.text, stored["Mode"]?.text)
        allowed = stored["Allowed"]?.elements.compactMap(\.text)
        shared = stored["Shared"]?.elements.compactMap(\.text)
        (nanoCPUs, memoryBytes) = (stored["NanoCPUs"]?.integer, stored["MemoryBytes"]?.integer)
        (allowTo, allowFrom) = (stored["AllowTo"]?.text, stored["AllowFrom"]?.text)
        metadata = stored["Metadata"]?.text
        (weight, maxPriority) = (stored["Weight"]?.integer, stored["MaxPriority"]?.integer)
    }

    mutating func apply(_ flags: ParsedFlags) throws {
        if let text = flags.text("level") { level = text == "inherit" ? nil : text }
        if let text = flags.text("mode") { mode = text == "inherit" ? nil : text }
        if let text = flags.text("metadata") { metadata = text == "inherit" ? nil : text }
        if let amount = try flags.text("cpus").map(Size.nanoCPUs) { nanoCPUs = amount == 0 ? nil : amount }
        if let amount = try flags.text("memory").map(ByteCount.flag.parse) { memoryBytes = amount == 0 ? nil : amount }
        shared = try Self.edited(shared, flags, adding: "share", removing: "unshare")
        allowed = try Self.edited(allowed, flags, adding: "allow", removing: "disallow")
        for (name, path) in [("allow-to", \Self.allowTo), ("allow-from", \Self.allowFrom)] where flags.isSet(name) {
            let text: String = flags.list(name).joined(separator: ",")
            self[keyPath: path] = text == "inherit" ? nil : text
        }
        for (name, path) in [("weight", \Self.weight), ("max-priority", \Self.maxPriority)] {
            guard let text = flags.text(name) else { continue }
            guard text == "inherit" || Int64(text) != nil else {
                throw CommandFailure(
                    "invalid value \(text.debugDescription) for --\(name): use a whole number or inherit")
            }
            self[keyPath: path] = Int64(text)
        }
    }

    /// Removing an entry that is not there fails, so that a typing mistake does not leave a stack its access.
    private static func edited(
        _ list: [String]?, _ flags: ParsedFlags, adding: String, removing: String
    ) throws(CommandFailure) -> [String]? {
        var entries = Set(list ?? [])
        for entry in Set(flags.list(removing)).sorted() where entries.remove(entry) == nil {
            let rest: String = UnmatchedRemoval.inventory(list ?? [])
            throw CommandFailure("cannot \(removing) \(entry): the policy has no such entry. \(rest)")
        }
        entries.formUnion(flags.list(adding))
        return entries.isEmpty ? nil : entries.sorted()
    }

    enum CodingKeys: String, CodingKey {
        case level = "Level"
        case mode = "Mode"
        case allowed = "Allowed"
        case shared = "Shared"
        case nanoCPUs = "NanoCPUs"
        case memoryBytes = "MemoryBytes"
        case allowTo = "AllowTo"
        case allowFrom = "AllowFrom"
        case metadata = "Metadata"
        case weight = "Weight"
        case maxPriority = "MaxPriority"
    }
}
