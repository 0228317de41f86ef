import SwarmClient
import SwarmCore

/// `swarmctl policy …`: admission levels, quotas and shared objects of stacks.
enum PolicyVerbs {
    /// The name that the API has for the swarm's default policy.
    static let defaultName = "swarm.default"

    static let command = Command(
        "policy", "Manage admission policies", children: [ImagePolicyVerbs.command, inspect, list, remove, set])

    private static let defaultFlag = Flag("default", .bool, "Use the swarm's default policy instead of a stack's")
    private static let stacks = ArgumentCount(range: 1...Int.max) { $0.isOn("default") }

    private static let set = Command(
        "set", "Create or change the policy of a stack", usage: "[OPTIONS] STACK|--default",
        arguments: ArgumentCount(range: 1...1) { $0.isOn("default") }, flags: [defaultFlag] + PolicyChange.flags
    ) { invocation in
        let names = names(invocation)
        guard names.count == 1 else { throw CommandFailure("give either a stack or --default") }
        let client = invocation.client
        let report = try await client.json(path(names[0]))
        var policy = report["Policy"].map(PolicyChange.init) ?? PolicyChange()
        try policy.apply(invocation.flags)
        let version = String(report["Version"]?.integer ?? 0)
        let answer = try await client.post(path(names[0]), ["version": version], body: policy)
        invocation.console.print(names[0])
        try show(violations: answer, invocation)
    }

    private static let list = Command(
        "ls", "List policies with the usage of their quotas",
        flags: [ListFlags.format, Flag("quiet", short: "q", .bool, "Only display names")]
    ) { invocation in
        let reports = try await invocation.client.json(path(nil))
        invocation.console.write(
            try listing(reports.elements).render(format: invocation.flag("format"), quiet: invocation.isOn("quiet")))
    }.aliased("list")

    private static let inspect = Command(
        "inspect", "Display the policy, usage and violations of one or more stacks",
        usage: "[OPTIONS] STACK|--default [STACK...]", arguments: stacks, flags: [defaultFlag, Inspection.formatFlag]
    ) { invocation in
        var named = invocation
        named.arguments = names(invocation)
        try await Inspection.run(named) { try await invocation.client.json(path($0)) }
    }

    private static let remove = Command(
        "rm", "Remove the policies of one or more stacks", usage: "[OPTIONS] STACK|--default [STACK...]",
        arguments: stacks, flags: [defaultFlag]
    ) { invocation in
        var named = invocation
        named.arguments = names(invocation)
        try await forEachArgument(named) { name in
            let answer = try await invocation.client.bytes(.delete, path(name))
            try show(violations: answer, invocation)
            return name
        }
    }.aliased("remove")

    static func listing(_ reports: [JSONValue]) -> Listing {
        let columns = [
            Column("Name", "STACK"), Column("Level", "LEVEL"), Column("Mode", "MODE"), Column("CPUs", "CPUS"),
            Column("Memory", "MEMORY"), Column("Violations", "VIOLATIONS"), Column("Source", "SOURCE"),
        ]
        let rows: [[String: JSONValue]] = reports.map { report in
            func usage(_ key: String, _ text: (Int64) -> String) -> JSONValue {
                let used = text(report["Usage"]?[key]?.integer ?? 0)
                return .string(used + " / " + (report["Quota"]?[key]?.integer.map(text) ?? "-"))
            }
            let isOwn = report["Policy"] != nil && report["Name"]?.text != defaultName
            return [
                "Name": report["Name"] ?? "", "Level": report["Level"] ?? "-",
                "Mode": report["Level"] == nil ? "-" : report["Mode"] ?? "-", "CPUs": usage("NanoCPUs", Size.cpus),
                "Memory": usage("MemoryBytes", Size.humanBinary),
                "Violations": .integer(report["Violations"]?.elements.count ?? 0),
                "Source": isOwn ? "stack" : "default",
            ]
        }
        return Listing(columns: columns, shown: columns.map(\.key), quietKey: "Name", rows: rows)
    }

    private static func show(violations answer: [UInt8], _ invocation: Invocation) throws {
        let lines = try JSONValue(parsing: answer)["Warnings"]?.elements.compactMap(\.text) ?? []
        guard !lines.isEmpty else { return }
        invocation.console.complain("Existing services violate the policy. They keep running:")
        for line in lines { invocation.console.complain("  " + line) }
    }

    private static func names(_ invocation: Invocation) -> [String] {
        (invocation.isOn("default") ? [defaultName] : []) + invocation.arguments
    }

    private static func path(_ name: String?) -> String { "/swarmd/policies" + (name.map { "/" + $0 } ?? "") }
}
