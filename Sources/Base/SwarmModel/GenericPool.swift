package import SwarmCore

/// What is left of a node's generic resources: numbers of kinds that are counted, names of those that are named.
package struct GenericPool: Sendable, Equatable {
    private var counts: [String: Int64] = [:]
    /// In the order in which the node offers them.
    private var names: [String: [String]] = [:]
    private var devices: [OfferedDevice] = []

    package init(of node: NodeDescription) {
        self.init(node.resources)
        devices = node.devices ?? []
    }

    package init(_ offer: Resources) {
        counts = offer.genericCounts
        for resource in offer.genericResources ?? [] {
            if let named = resource.named { names[named.kind, default: []].append(named.value) }
        }
    }

    package func holds(_ claims: [String: Int64]) -> Bool { claims.allSatisfy { (counts[$0.key] ?? 0) >= $0.value } }

    /// Whether what a task was given is here: of a named kind these very names.
    package func holds(_ given: [GenericResource]) -> Bool {
        given.allSatisfy { resource in
            if let named = resource.named {
                return units(of: named).allSatisfy { names[named.kind]?.contains($0) == true }
            }
            guard let discrete = resource.discrete else { return true }
            return names[discrete.kind] == nil && (counts[discrete.kind] ?? 0) >= discrete.value
        }
    }

    /// Takes out what a task asks for.
    /// - Returns: what it gets, kinds in order; nil when it asks for nothing.
    package mutating func claim(_ claims: [String: Int64]) -> [GenericResource]? {
        var given: [GenericResource] = []
        for (kind, count) in claims.sorted(by: { $0.key < $1.key }) where count > 0 {
            take(count, of: kind)
            guard let left = names[kind] else {
                given.append(GenericResource(discrete: DiscreteGenericResource(kind: kind, value: count)))
                continue
            }
            let taken = left.prefix(Int(clamping: count))
            names[kind] = Array(left.dropFirst(taken.count))
            given += taken.map { GenericResource(named: NamedGenericResource(kind: kind, value: $0)) }
        }
        return given.isEmpty ? nil : given
    }

    /// Takes out what a task was given before.
    package mutating func take(_ given: [GenericResource]) {
        for resource in given {
            if let discrete = resource.discrete { take(discrete.value, of: discrete.kind) }
            guard let named = resource.named else { continue }
            let units: [String] = units(of: named)
            take(Int64(units.count), of: named.kind)
            names[named.kind]?.removeAll(where: units.contains)
        }
    }

    package mutating func takeAll() { (counts, names) = (counts.mapValues { min($0, 0) }, names.mapValues { _ in [] }) }

    /// Returns what a task was given.
    package mutating func release(_ given: [GenericResource]) {
        for resource in given {
            if let discrete = resource.discrete { take(-discrete.value, of: discrete.kind) }
            guard let named = resource.named else { continue }
            let units: [String] = units(of: named)
            take(-Int64(units.count), of: named.kind)
            names[named.kind] = names[named.kind].map { units + $0.filter { !units.contains($0) } }
        }
    }

    /// Takes out CDI devices together with counted resources, which may be of the same kinds.
    /// - Returns: nil, and takes nothing, unless all of it is there.
    package mutating func claim(_ wanted: [DeviceClaim], and counted: [String: Int64]) -> [GenericResource]? {
        let kinds: Set<String> = Set(devices.map(\.kind))
        let others: [String: Int64] = counted.filter { !kinds.contains($0.key) }
        var claims: [DeviceClaim] = wanted
        for (kind, count) in counted where kinds.contains(kind) && count > 0 {
            guard let claim = try? DeviceClaim("\(kind):\(count)") else { return nil }
            claims.append(claim)
        }
        let free: [NamedGenericResource] = kinds.sorted().flatMap { kind in
            (names[kind] ?? []).map { NamedGenericResource(kind: kind, value: $0) }
        }
        guard holds(others), let chosen = devices.choose(claims, from: free) else { return nil }
        let given: [GenericResource] = chosen.map { GenericResource(named: $0) }
        take(given)
        return given + (claim(others) ?? [])
    }

    /// A device that a task holds may since have become an alias, or have been divided.
    private func units(of named: NamedGenericResource) -> [String] {
        devices.first { $0.name == named.value && $0.kind == named.kind }?.units ?? [named.value]
    }

    private mutating func take(_ count: Int64, of kind: String) {
        counts[kind] = (counts[kind] ?? 0).saturatingSubtract(count)
    }
}

extension SwarmTask {
    /// Takes what the task holds out of its node's pool; what it has not been given yet, it is given now.
    package func takeGenericResources(from pool: inout GenericPool) -> [GenericResource]? {
        if let held = genericResources {
            pool.take(held)
            return held
        }
        let (claims, counted): ([DeviceClaim], [String: Int64]) = (deviceClaims, spec.reservedResources.genericCounts)
        return claims.isEmpty ? pool.claim(counted) : pool.claim(claims, and: counted)
    }

    /// `DOCKER_RESOURCE_<KIND>=…`: the names that the task was given, or how many it may use.
    package var genericEnvironment: [String] {
        var values: [String: [String]] = [:]
        for resource in genericResources ?? [] {
            // A CDI device brings its own variables.
            if let named = resource.named, devices?.contains(named.qualifiedName) == true,
                spec.reservedResources.genericCounts[named.kind] == nil
            {
                continue
            }
            if let named = resource.named { values[named.kind.uppercased(), default: []].append(named.value) }
            if let discrete = resource.discrete {
                values[discrete.kind.uppercased(), default: []].append(String(discrete.value))
            }
        }
        return values.sorted { $0.key < $1.key }.map { "DOCKER_RESOURCE_\($0)=\($1.joined(separator: ","))" }
    }
}

extension GenericResource {
    /// Reads what a node is said to offer: `kind=N` once, or `kind=NAME` once for each.
    /// - Throws: `.invalidArgument` with Docker's words.
    package static func parse(_ terms: [String]) throws(SwarmError) -> [GenericResource] {
        func refuse(_ why: String) -> SwarmError {
            SwarmError(.invalidArgument, "could not parse GenericResource: \(why)")
        }
        var order: [String] = []
        var values: [String: [String]] = [:]
        for term in terms {
            let parts = term.split(separator: "=", omittingEmptySubsequences: false)
            guard parts.count == 2 else { throw refuse("incorrect term \(term), missing '=' or malformed expression") }
            let (kind, value) = (parts[0].trimmed, parts[1].trimmed)
            guard !kind.isEmpty, !value.isEmpty else {
                throw refuse("incorrect term \(term), missing '=' or malformed expression")
            }
            if values[kind] == nil { order.append(kind) }
            values[kind, default: []].append(value)
        }
        var resources: [GenericResource] = []
        for kind in order {
            let offered = values[kind] ?? []
            if offered.count == 1, let count = Int64(offered[0]) {
                guard count >= 0 else { throw refuse("cannot ask for negative resource \(kind)") }
                resources.append(GenericResource(discrete: DiscreteGenericResource(kind: kind, value: count)))
                continue
            }
            guard !offered.contains(where: { Int64($0) != nil }) else {
                throw refuse("malformed expression '\(kind)=[\(offered.joined(separator: " "))]'")
            }
            guard Set(offered).count == offered.count else { throw refuse("\(kind) offers the same name twice") }
            resources += offered.map { GenericResource(named: NamedGenericResource(kind: kind, value: $0)) }
        }
        return resources
    }
}
