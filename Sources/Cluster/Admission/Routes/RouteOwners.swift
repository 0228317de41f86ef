import Store
import SwarmModel

/// The stacks that hold host names and the names of Traefik's objects. They are collected on first use.
final class RouteOwners {
    private struct Index {
        var hosts: [String: [String?]] = [:]
        var defined: [RouteLabels.Object: [String?]] = [:]
        var referenced: [RouteLabels.Object: [String?]] = [:]
        /// The middlewares of a proxy, and those outside stacks, are meant for everyone.
        var common: Set<RouteLabels.Object> = []

        mutating func add(_ spec: ServiceSpec) {
            guard let labels = RouteLabels(spec.labels) else { return }
            let stack: String? = stackName(in: spec.labels)
            let isCommon: Bool =
                stack == nil || spec.endpointSpec?.ports?.contains { [80, 443].contains($0.publishedPort) } == true
            for host in labels.hosts { hosts[host, default: []].append(stack) }
            for object in labels.settings.flatMap(\.references) { referenced[object, default: []].append(stack) }
            for object in labels.objects(ofService: spec.name) {
                defined[object, default: []].append(stack)
                if isCommon, object.kind == .middleware { common.insert(object) }
            }
        }
    }

    private let store: ObjectStore
    private lazy var index: Index = collect { _ in true }
    /// Without the stack that is the key.
    private let others: Memo<String?, Index> = Memo()

    init(_ store: ObjectStore) { self.store = store }

    /// Whether the stack would have more host names than this.
    func exceeds(_ maximum: Int, adding hosts: Set<String>, to stack: String?) -> Bool {
        // Each host is in quotes. Counting those is much cheaper than reading the rules.
        var quotes: Int = 0
        forEachSpec { spec in
            guard stackName(in: spec.labels) == stack else { return }
            for value in (spec.labels ?? [:]).values {
                for byte in value.utf8 where byte == UInt8(ascii: "`") || byte == UInt8(ascii: "\"") { quotes += 1 }
            }
        }
        return quotes / 2 + hosts.count > maximum
            && hosts.union(index.hosts.lazy.filter { $1.contains(stack) }.map(\.key)).count > maximum
    }

    /// The names that the service takes from other stacks. `old` are the labels that it has now.
    func violations(
        of labels: RouteLabels, replacing old: RouteLabels?, service: String, _ rule: OwnershipRule,
        isCallerLimited: Bool
    ) -> [Violation] {
        func find(in index: @autoclosure () -> Index) -> [Violation] {
            violations(of: labels, replacing: old, service: service, rule, isCallerLimited: isCallerLimited, index)
        }
        // What the stack holds itself can only allow a name, so its labels are read only before a refusal.
        let isFree: Bool = find(in: others.value(for: rule.stack) { collect { $0 != rule.stack } }).isEmpty
        return isFree ? [] : find(in: index)
    }

    private func forEachSpec(_ body: (ServiceSpec) -> Void) {
        store.services.forEach { service in
            body(service.spec)
            // An unfinished update may still roll back, which nobody checks.
            let state: String? = service.updateStatus?.state
            if state == "updating" || state == "paused", let old = service.previousSpec { body(old) }
        }
    }

    private func collect(where includes: (String?) -> Bool) -> Index {
        var index: Index = Index()
        forEachSpec { if includes(stackName(in: $0.labels)) { index.add($0) } }
        return index
    }

    private func violations(
        of labels: RouteLabels, replacing old: RouteLabels?, service: String, _ rule: OwnershipRule,
        isCallerLimited: Bool, _ index: () -> Index
    ) -> [Violation] {
        var found: [Violation] = Self.hosts(of: labels).subtracting(old.map(Self.hosts) ?? []).compactMap { host in
            let stacks: [String?] =
                HostName.patterns(matching: host).compactMap { index().hosts[$0] }.first ?? []
            // A wildcard would take every name below it, so it needs a grant.
            let needsGrant: Bool = stacks.isEmpty && isCallerLimited && HostName.isWildcard(host)
            return rule.violation(.host, host, heldBy: needsGrant ? .other : rule.holder(among: stacks))
        }
        func check(_ object: RouteLabels.Object, heldBy stacks: [String?]?) {
            let holder: OwnershipRule.Holder = rule.holder(among: stacks ?? [])
            let noun: String = "the Traefik \(object.kind.noun)"
            if let violation = rule.violation(noun: noun, object.name, heldBy: holder) { found.append(violation) }
        }
        let objects: Set<RouteLabels.Object> = labels.objects(ofService: service)
        for object in objects.subtracting(old?.objects(ofService: service) ?? []) {
            // Defining what another stack's router waits for would receive its requests.
            let waiting: [String?]? = isCallerLimited ? index().referenced[object]?.filter { $0 != rule.stack } : nil
            check(object, heldBy: index().defined[object] ?? waiting)
        }
        let references: Set<RouteLabels.Object> = Set(labels.settings.flatMap(\.references)).subtracting(objects)
        for object in references.subtracting(old?.settings.flatMap(\.references) ?? [])
        where !object.name.contains("@") && !index().common.contains(object) {
            check(object, heldBy: index().defined[object])
        }
        return found.sorted { $0.problem < $1.problem }
    }

    /// With those for which a Traefik with its own resolver would order certificates.
    private static func hosts(of labels: RouteLabels) -> Set<String> {
        let domains: [String] = labels.settings.filter { $0.field.hasPrefix("tls.domains") }.flatMap(\.listedValues)
        return labels.hosts.union(domains.compactMap(HostName.normalized))
    }
}
