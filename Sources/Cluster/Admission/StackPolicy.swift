package import SwarmCore
import SwarmModel

/// What an admin has set for one stack, or as the swarm's default. An absent value is inherited from the default.
package struct StackPolicy: ResourcePayload, Equatable {
    package static let kind = ImposedRules.policyKind
    /// The name of the swarm's default policy. No stack has it, because a service's name cannot contain a dot.
    package static let defaultName = "swarm.default"
    package static let maximumShared = 1000
    /// As a stack's list: the default policy's list does not apply.
    package static let unrestricted: String = "any"
    package static let weights: ClosedRange<Int> = 1...1000

    package var level: AdmissionLevel?
    package var mode: AdmissionMode?
    /// The rules of the level that do not apply.
    package var allowed: [AdmissionRule]?
    /// Objects from outside the stack that it may use, as `KIND:PATTERN`. See ``SharedKind``.
    package var shared: [String]?
    /// The CPU quota, in billionths of a CPU.
    package var nanoCPUs: Int64?
    package var memoryBytes: Int64?
    /// The `allow.from` of services that have none.
    package var allowFrom: String?
    /// The egress list that all services and builds must keep to.
    package var allowTo: String?
    /// Whether services and builds may connect to a cloud's metadata service.
    package var metadata: MetadataService.Access?
    /// Divides the stack's dominant share when tasks wait for room.
    package var weight: Int?
    package var maxPriority: Int?

    package init(
        level: AdmissionLevel? = nil, mode: AdmissionMode? = nil, allowed: [AdmissionRule]? = nil,
        shared: [String]? = nil, nanoCPUs: Int64? = nil, memoryBytes: Int64? = nil
    ) {
        (self.level, self.mode, self.allowed, self.shared) = (level, mode, allowed, shared)
        (self.nanoCPUs, self.memoryBytes) = (nanoCPUs, memoryBytes)
    }

    package func validate() throws(SwarmError) {
        guard self != StackPolicy() else {
            throw Self.invalid("it sets nothing: give a level, a quota or a shared object, or remove the policy")
        }
        if let nanoCPUs, nanoCPUs < 1_000_000 { throw Self.invalid("the CPU quota must be at least 0.001") }
        if let memoryBytes, memoryBytes < 4 << 20 { throw Self.invalid("the memory quota must be at least 4MiB") }
        for rule in allowed ?? [] {
            if case .level = rule.group { continue }
            throw Self.invalid("the rule \(rule.rawValue) belongs to no level, so it has no exemptions")
        }
        guard shared?.count ?? 0 <= Self.maximumShared else {
            throw Self.invalid("it shares more than \(Self.maximumShared) objects: end a name in * to match many")
        }
        for entry in shared ?? [] { try Self.validate(share: entry) }
        try Self.validate(allowFrom, as: AllowRule.self, named: "allow-from")
        try Self.validate(allowTo, as: EgressRule.self, named: "allow-to")
        for (name, value, range) in [
            ("weight", weight, Self.weights), ("max-priority", maxPriority, TaskPriority.range),
        ]
        where value.map(range.contains) == false {
            throw Self.invalid("\(name) must be a number from \(range.lowerBound) to \(range.upperBound)")
        }
    }

    private static func validate<Rule: NetworkRule>(_ list: String?, as _: Rule.Type, named name: String)
        throws(SwarmError)
    {
        guard let list, list != unrestricted else { return }
        do { _ = try Rule.list(list) } catch { throw invalid("\(name): \(error.message)") }
    }

    /// Throws unless a stack can have this name, or it is the default policy's.
    package static func validate(name: String) throws(SwarmError) {
        guard name != defaultName, (try? NameRule.checkService(name + "_x")) == nil else { return }
        throw invalid("\(quoted(name)) is not a stack's name: use at most 61 letters, digits, - and _")
    }

    private static func validate(share entry: String) throws(SwarmError) {
        let parts = entry.split(separator: ":", maxSplits: 1).map(String.init)
        guard parts.count == 2, let kind = SharedKind(rawValue: parts[0]) else {
            let kinds = SharedKind.allCases.map(\.rawValue).joined(separator: ", ")
            throw invalid("cannot share \(quoted(entry)): write KIND:NAME, where KIND is one of \(kinds)")
        }
        if !kind.isValid(pattern: parts[1]) { throw invalid("cannot share \(quoted(entry)): write \(kind.syntax)") }
    }

    private static func invalid(_ reason: String) -> SwarmError {
        SwarmError(.invalidArgument, "invalid policy: \(reason)")
    }

    package enum CodingKeys: String, CodingKey, CaseIterable {
        case level = "Level"
        case mode = "Mode"
        case allowed = "Allowed"
        case shared = "Shared"
        case nanoCPUs = "NanoCPUs"
        case memoryBytes = "MemoryBytes"
        case allowFrom = "AllowFrom"
        case allowTo = "AllowTo"
        case metadata = "Metadata"
        case weight = "Weight"
        case maxPriority = "MaxPriority"
    }
}
