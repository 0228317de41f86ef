/// The `placement.with` and `placement.avoid` rules of a set of services, by full name in lower case.
///
/// A name need not belong to a service, because a stack's services are created in any order.
package struct AffinityGraph: Sendable {
    package static let withLabel = ServiceOptionTable.prefix + "placement.with"
    package static let avoidLabel = ServiceOptionTable.prefix + "placement.avoid"
    /// The most services that `placement.with` may tie one service to, directly or through others, itself included.
    package static let maximumGroupSize = 64

    private var with: [String: Set<String>] = [:]
    private var followers: [String: Set<String>] = [:]
    private var avoids: [String: Set<String>] = [:]
    private var avoidedBy: [String: Set<String>] = [:]

    package init() {}

    package var isEmpty: Bool { with.isEmpty && avoids.isEmpty }

    /// Adds a service's rules. `find` returns the service that has a full name.
    package mutating func add(_ spec: ServiceSpec, find: (String) -> ServiceSpec?) {
        guard spec.labels?[Self.withLabel] != nil || spec.labels?[Self.avoidLabel] != nil else { return }
        let own = spec.name.lowercased()
        // Stack `a` must not reach the service `c` of stack `a_b` by the name `b_c`.
        func names(_ targets: [PlacementTarget]) -> [String] {
            targets.map { ResolvedTarget($0, in: spec) }
                .filter { target in target.stack == nil || find(target.name).map { $0.stack == target.stack } ?? true }
                .map(\.name)
        }
        for name in names(spec.options.placementWith) where name != own {
            with[own, default: []].insert(name)
            followers[name, default: []].insert(own)
        }
        for name in names(spec.options.placementAvoid) {
            avoids[own, default: []].insert(name)
            avoidedBy[name, default: []].insert(own)
        }
    }

    /// The services that a node must have for this one.
    package func partners(of name: String) -> [String] { with[name]?.sorted() ?? [] }

    /// The services that need this one on their node.
    package func followers(of name: String) -> [String] { followers[name]?.sorted() ?? [] }

    /// The services that must not share a node with this one, whichever of the two has the label.
    package func rivals(of name: String) -> [String] { (avoids[name] ?? []).union(avoidedBy[name] ?? []).sorted() }

    /// Whether the first service's own label names the second.
    package func declares(_ name: String, avoids other: String) -> Bool { avoids[name]?.contains(other) == true }

    /// The service and all that it needs on its node, directly or not. The walk ends above ``maximumGroupSize``.
    package func group(of name: String) -> Set<String> { Self.reach(from: name, over: with, Self.maximumGroupSize) }

    /// The first rule that no placement could satisfy, among those that involve the service.
    package func conflict(involving name: String) -> AffinityConflict? {
        for root in [name] + Self.reach(from: name, over: followers, .max).subtracting([name]).sorted() {
            let group = group(of: root)
            guard group.count <= Self.maximumGroupSize else { return .tooLarge(service: root) }
            for member in group.sorted() {
                guard let other = avoids[member]?.filter({ $0 != member && group.contains($0) }).min() else { continue }
                return .contradiction(service: root, avoider: member, avoided: other)
            }
        }
        return nil
    }

    private static func reach(from name: String, over edges: [String: Set<String>], _ limit: Int) -> Set<String> {
        var (found, open): (Set<String>, [String]) = ([name], [name])
        while found.count <= limit, let next = open.popLast() {
            for other in (edges[next] ?? []).sorted() where found.insert(other).inserted { open.append(other) }
        }
        return found
    }
}

/// The service that an item of a label names.
package struct ResolvedTarget: Sendable, Hashable {
    /// The full name, in lower case.
    package let name: String
    /// The stack that the service must belong to; nil if any service of that name is meant.
    package let stack: String?

    package init(_ target: PlacementTarget, in spec: ServiceSpec) {
        let stack = (target.stack ?? spec.stack).flatMap { $0.isEmpty ? nil : $0 }
        let (prefix, short) = (stack.map { $0.lowercased() + "_" } ?? "", target.name.lowercased())
        // `service ls` shows full names, so those work within a stack too.
        name = target.stack == nil && short.hasPrefix(prefix) ? short : prefix + short
        self.stack = stack
    }
}

extension ServiceSpec {
    fileprivate var stack: String? { labels?[StackLabel.namespace] }
}
