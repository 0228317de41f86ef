import SwarmModel

/// Which services of a stack file ask to be sidecars, and why one cannot be.
struct SidecarKeys {
    private static let ownKeys: [(path: String, reason: String)] = [
        ("ports", "has no ports of its own; publish them on"), ("networks", "has no networks of its own; give them to"),
        ("scale", counted), ("deploy.replicas", counted), ("deploy.mode", counted),
    ]
    private static let counted: String = "has its partner's replicas and mode; remove this key, or set the same on"

    private let networks: EntryTable
    private var services: [String: Value] = [:]
    /// The partner's key, by the key of each service that asks for one.
    private(set) var partners: [String: String] = [:]
    /// The sidecars that start first, by their partner's key.
    private var earlySidecars: [String: [String]] = [:]

    /// Without the stack's name, any prefix may be that of a partner's full name.
    init(_ document: Value, stack: String?) {
        networks = EntryTable(document["networks"])
        let entries: [Value.Entry] = document["services"]?.entries ?? []
        for entry in entries {
            partners[entry.key] = entry.value.option("sidecar.of")?.string ?? Self.networkOwner(of: entry.value)
        }
        guard !partners.isEmpty else { return }
        for entry in entries { services[entry.key] = entry.value }
        var places: [String: Int] = [:]
        for (place, entry) in entries.enumerated().reversed() {
            if let container = entry.value["container_name"]?.string { places["container:" + container] = place }
            places["\(stack ?? "")_\(entry.key)"] = place
        }
        for (key, name) in partners where services[name] == nil {
            let end = name.suffix(stack == nil ? YAMLLimits.pathBytesMax : 0)
            let endings = end.indices.filter { end[$0] == "_" }.map { String(end[$0...]) }
            partners[key] = ([name] + endings).compactMap { places[$0] }.min().map { entries[$0].key } ?? name
        }
        // To join the network of a service that has joined another's is to join that one.
        let named: [String: String] = partners
        for key in named.keys where services[key]?.option("sidecar.of") == nil {
            let chain: [String] = Array(sequence(first: key) { named[$0] }.prefix(SidecarRules.maximumCount + 1))
            if let last = chain.last, named[last] == nil { partners[key] = last }
        }
        for (key, partner) in partners where isFirst(key) { earlySidecars[partner, default: []].append(key) }
    }

    /// The `NAME` of `network_mode: service:NAME`, or all of `container:NAME`.
    static func networkOwner(of service: Value) -> String? {
        guard let mode = service["network_mode"]?.string else { return nil }
        if mode.hasPrefix("container:") { return mode }
        return mode.hasPrefix("service:") ? String(mode.dropFirst("service:".count).drop { $0 == " " }) : nil
    }

    /// For the services that have `sidecar.of`.
    var errors: [Diagnostic] {
        partners.keys.sorted().filter { services[$0]?.option("sidecar.of") != nil }.flatMap(obstacles)
    }

    /// For those that only have `network_mode`.
    var warnings: [Diagnostic] {
        partners.keys.sorted().filter { services[$0]?.option("sidecar.of") == nil }.compactMap { key in
            obstacles(to: key).first.map { warning(for: key, $0) }
        }
    }

    func warning(for key: String, _ obstacle: Diagnostic) -> Diagnostic {
        Diagnostic(
            .notASidecar, at: services[key]?["network_mode"]?.position, path: "services.\(key).network_mode",
            "cannot be applied, because \(obstacle.message). The service is refused, unless it is deployed "
                + "already and the swarm is below feature level 18")
    }

    func error(for key: String, _ message: String) -> Diagnostic {
        let option: Value? = services[key]?.option("sidecar.of")
        return Diagnostic(
            .error, at: (option ?? services[key]?["network_mode"])?.position,
            path: "services.\(key)." + (option == nil ? "network_mode" : "x-swarmd.sidecar.of"), message)
    }

    func obstacles(to key: String) -> [Diagnostic] {
        guard let partner = partners[key], let service = services[key] else { return [] }
        if let reason = problem(of: key, with: partner) { return [error(for: key, reason)] }
        return Self.ownKeys.compactMap { path, reason in
            let parent: Value? = path.hasPrefix("deploy.") ? service["deploy"] : service
            let last: String = String(path.trimmingPrefix("deploy."))
            guard let value = parent?[last], value.list?.isEmpty != true, value.entries?.isEmpty != true,
                !Self.agrees(value, at: last, with: services[partner])
            else { return nil }
            return Diagnostic(
                .error, at: parent?.keyPosition(last), path: "services.\(key).\(path)", "a sidecar \(reason) \(partner)"
            )
        }
    }

    /// Whether a mode or a count only says what follows from the partner anyway, or stops the sidecar.
    private static func agrees(_ value: Value, at key: String, with partner: Value?) -> Bool {
        let isGlobal: Bool = partner?["deploy"]?["mode"]?.string == "global"
        if key == "mode" { return ["", "replicated"].contains(value.string) || value.string == "global" && isGlobal }
        guard let count = value.integer else { return false }
        let theirs: Int128 = (partner?["deploy"]?["replicas"] ?? partner?["scale"])?.integer ?? 1
        return count == 0 || !isGlobal && (count == theirs || theirs == 0)
    }

    private func problem(of key: String, with partner: String) -> String? {
        guard let other = services[partner] else {
            return "its partner \(partner.debugDescription) is not a service of this stack"
        }
        if let next = partners[partner] {
            var chain: [String] = [key, partner]
            while chain.count < 16, let last = chain.last, last != key, let next = partners[last] { chain.append(next) }
            return chain.last == key
                ? "the sidecars form a cycle: \(chain.joined(separator: " -> ")); make one an ordinary service"
                : "\(partner) is a sidecar itself; name its partner \(next)"
        }
        if other.option("external.addresses") != nil { return "\(partner) has outside endpoints in place of tasks" }
        if !other.hasOwnNamespace(among: networks) { return "\(partner) is on the network host or none" }
        if let service = services[key], service.option("sidecar.of") != nil, service["network_mode"] != nil,
            Self.networkOwner(of: service) != partner
        {
            return "a sidecar has the network of \(partner); remove network_mode"
        }
        return isFirst(key) && waits(key, for: partner)
            ? "depends_on forms a cycle: \(key) starts first, but waits for \(partner); use sidecar.order: after" : nil
    }

    private func isFirst(_ key: String) -> Bool {
        services[key]?.option("sidecar.order")?.string == "first"
            && services[key]?["deploy"]?["labels"]?[ServiceSpec.meshProxyLabel] == nil
    }

    /// Whether a sidecar depends on another service that cannot run before the partner exists.
    private func waits(_ sidecar: String, for partner: String) -> Bool {
        func dependencies(_ key: String) -> [String] {
            (services[key]?["depends_on"].map(Dependencies.mapping)?.entries ?? []).map(\.key)
        }
        var (open, seen): ([String], Set<String>) = (dependencies(sidecar).filter { $0 != partner }, [])
        while let key = open.popLast() {
            guard seen.insert(key).inserted else { continue }
            open += dependencies(key) + earlySidecars[key, default: []]
            if let own = partners[key] { open.append(own) }
        }
        return seen.contains(partner)
    }
}

extension Value {
    /// A service's option, once `x-swarmd` has become labels.
    func option(_ key: String) -> Value? { self["deploy"]?["labels"]?[ServiceOptionTable.prefix + key] }

    /// Whether this service has a network namespace that it can share.
    func hasOwnNamespace(among networks: EntryTable) -> Bool {
        let names: [String] = (self["networks"]?.entries ?? []).compactMap { networks[$0.key]?["name"]?.string }
        return !names.contains("host") && !names.contains("none") && self["network_mode"]?.string != "none"
    }
}
