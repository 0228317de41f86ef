package import Store
package import SwarmCore
import SwarmModel

/// A stack's policy together with its usage and the violations of its stored services.
package struct PolicyReport: Sendable, Encodable {
    package struct Amounts: Sendable, Encodable, Equatable {
        package var nanoCPUs: Int64?
        package var memoryBytes: Int64?

        enum CodingKeys: String, CodingKey {
            case nanoCPUs = "NanoCPUs"
            case memoryBytes = "MemoryBytes"
        }
    }

    /// The stack, or ``StackPolicy/defaultName`` for the default policy and the services outside stacks.
    package let name: String
    /// What an update must name; 0 if the stack has no policy of its own.
    package let version: UInt64
    /// Nil if the stack only inherits the default.
    package let policy: StackPolicy?
    package let level: AdmissionLevel?
    package let mode: AdmissionMode
    package let quota: Amounts
    package let usage: Amounts
    package let allowFrom: String?
    package let allowTo: String?
    package let metadata: MetadataService.Access?
    package let weight: Int
    package let maxPriority: Int?
    /// One line for each violation, ordered by service.
    package let violations: [String]

    package init(name: String, in store: ObjectStore) {
        let stack = name == StackPolicy.defaultName ? nil : name
        var services: [Service] = []
        store.services.forEach { if stackName(in: $0.spec.labels) == stack { services.append($0) } }
        self.init(name: name, services: services, in: store, AdmissionCheck(store: store, principal: .daemon))
    }

    private init(name: String, services: [Service], in store: ObjectStore, _ check: AdmissionCheck) {
        let policies = PolicySet(store)
        let effective = policies.policy(of: name)
        self.name = name
        policy = policies.stored(name)
        version = policy == nil ? 0 : store.resource(ofKind: StackPolicy.kind, named: name)?.version.index ?? 0
        (level, mode) = (effective.level, effective.mode)
        (allowFrom, allowTo, metadata) = (effective.allowFrom, effective.allowTo, effective.metadata)
        (weight, maxPriority) = (effective.weight, effective.maxPriority)
        quota = Amounts(nanoCPUs: effective.nanoCPUs, memoryBytes: effective.memoryBytes)
        func total(_ resource: QuotaResource) -> Int64 {
            services.reduce(0) { $0.saturatingAdd(resource.usage(of: $1, in: store)) }
        }
        usage = Amounts(nanoCPUs: total(.cpu), memoryBytes: total(.memory))
        var lines = services.sorted { $0.spec.name < $1.spec.name }.flatMap { service in
            let verdict = check.verdictWithoutUsage(on: service.spec, replacing: nil)
            return (verdict.refusals + verdict.warnings).prefix(Verdict.maximumListed).map {
                "\(verdict.subject) \($0)"
            }
        }
        if effective.enforcedLevel(isCallerLimited: false) == .restricted {
            let earlier = services.filter { $0.isRestricted != true && !$0.spec.isExternal }.map(\.spec.name).sorted()
            lines += earlier.map {
                "service \($0) predates the level restricted, so its tasks can gain privileges: "
                    + "run `swarmctl service update --force \($0)`"
            }
        }
        for resource in QuotaResource.allCases {
            guard let limit = resource.quota(in: effective), total(resource) > limit else { continue }
            let owner = name == StackPolicy.defaultName ? "the group of services outside stacks" : "stack \(name)"
            lines.append("\(owner) \(resource.overrun(usage: total(resource), quota: limit))")
        }
        violations = lines
    }

    /// The default first, then every stack that has a policy or inherits the default.
    package static func all(in store: ObjectStore) -> [PolicyReport] {
        var names = Set(store.resources(ofKind: StackPolicy.kind).map(\.spec.name))
        let services = Dictionary(grouping: store.services.sorted) {
            stackName(in: $0.spec.labels) ?? StackPolicy.defaultName
        }
        let hasDefault = names.contains(StackPolicy.defaultName)
        if hasDefault { names.formUnion(services.keys) }
        names.remove(StackPolicy.defaultName)
        let check = AdmissionCheck(store: store, principal: .daemon)
        return ((hasDefault ? [StackPolicy.defaultName] : []) + names.sorted()).map { name in
            PolicyReport(name: name, services: services[name] ?? [], in: store, check)
        }
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case version = "Version"
        case policy = "Policy"
        case level = "Level"
        case mode = "Mode"
        case quota = "Quota"
        case usage = "Usage"
        case allowFrom = "AllowFrom"
        case allowTo = "AllowTo"
        case metadata = "Metadata"
        case weight = "Weight"
        case maxPriority = "MaxPriority"
        case violations = "Violations"
    }
}
