import SwarmCore

/// A value of Docker's API as a stack file spells it.
enum FileValue {
    private static let durations: Set<String> = [
        "Delay", "Monitor", "Window", "Interval", "Timeout", "StartPeriod", "StartInterval", "StopGracePeriod",
    ]
    /// The flags that a stack file sets with a word.
    private static let flags: [String: String] = [
        "NoNewPrivileges": "no-new-privileges", "NonRecursive": "disabled", "ReadOnlyNonRecursive": "writable",
        "ReadOnlyForceRecursive": "readonly",
    ]
    private static let modes: [String: String] = [
        "Global": "global", "GlobalJob": "global-job", "ReplicatedJob": "replicated-job",
    ]

    /// `member` is the field's name in the API, and empty for a key of the user's.
    static func text(_ value: Value, member: String) -> String {
        if let items = value.list { return "[" + items.map { item($0, of: member) }.joined(separator: ", ") + "]" }
        if value.bool == true, let word = flags[member] { return word }
        guard let number = value.integer.flatMap({ Int64(exactly: $0) }) else { return SpecDifference.text(value) }
        switch member {
        case "NanoCPUs": return GoNumber.format(Double(number) / 1e9)
        case "MemoryBytes", "SizeBytes": return size(number)
        case "Mode": return "0" + String(number, radix: 8)
        default: return durations.contains(member) ? GoDuration.format(number) : String(number)
        }
    }

    /// Without rounding, so that every change shows.
    static func size(_ bytes: Int64) -> String {
        let units: [(String, Int64)] = [("G", 1 << 30), ("M", 1 << 20), ("K", 1 << 10)]
        let (unit, factor): (String, Int64) = units.first { bytes > 0 && bytes % $0.1 == 0 } ?? ("B", 1)
        return "\(bytes / factor)\(unit)"
    }

    static func mode(_ mode: Value?) -> String {
        mode?.entries?.lazy.compactMap { modes[$0.key] }.first ?? "replicated"
    }

    /// `8080:80/udp`.
    static func port(_ port: Value) -> String {
        let numbers: [Int128] = ["PublishedPort", "TargetPort"].compactMap { port[$0]?.integer }.filter { $0 != 0 }
        let transport: String = port["Protocol"]?.string ?? ""
        let notes: [String] =
            (port["PublishMode"]?.string == "host" ? ["mode: host"] : [])
            + (port["Name"]?.string.map { ["name: \($0)"] } ?? [])
        return numbers.map { String($0) }.joined(separator: ":")
            + (["", "tcp"].contains(transport) ? "" : "/\(transport)")
            + (notes.isEmpty ? "" : " (\(notes.joined(separator: ", ")))")
    }

    /// `data:/var/lib/data:ro`.
    static func mount(_ mount: Value) -> String {
        let parts: [String?] = [
            mount["Source"]?.string, mount["Target"]?.string, mount["ReadOnly"]?.bool == true ? "ro" : nil,
        ]
        let type: String = mount["Type"]?.string ?? ""
        return parts.compactMap(\.self).joined(separator: ":")
            + (["", "volume", "bind"].contains(type) ? "" : " (type: \(type))")
    }

    static func ulimit(_ limit: Value) -> String {
        let (soft, hard): (Int128, Int128) = (limit["Soft"]?.integer ?? 0, limit["Hard"]?.integer ?? 0)
        return soft == hard ? String(soft) : "{soft: \(soft), hard: \(hard)}"
    }

    private static func item(_ item: Value, of member: String) -> String {
        switch member {
        case "Hosts":
            let words: [Substring] = (item.string ?? "").split(separator: " ")
            return words.dropFirst().joined(separator: " ") + ":" + String(words.first ?? "")
        case "Platforms": return ["OS", "Architecture"].compactMap { item[$0]?.string }.joined(separator: "/")
        case "Preferences": return "spread: " + (item["Spread"]?["SpreadDescriptor"]?.string ?? "")
        case "GenericResources":
            let resource: Value? = item["DiscreteResourceSpec"] ?? item["NamedResourceSpec"]
            return ["Kind", "Value"].compactMap { resource?[$0]?.text }.joined(separator: "=")
        // The options of a tmpfs are pairs.
        default: return item.list?.compactMap(\.text).joined(separator: "=") ?? SpecDifference.text(item)
        }
    }
}
