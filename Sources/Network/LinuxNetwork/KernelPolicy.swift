import Logging
package import Overlay
import SwarmCore

/// Loads the rules of network policy into the networks' namespaces, and reads their counters.
///
/// It runs after each plan, because its rules name the bridge ports that the plan creates. A container starts only
/// after both.
struct KernelPolicy {
    /// One network that exists in the kernel.
    struct Target {
        var network: DesiredNetwork
        var namespace: String
        var ports: [BridgePort]
    }

    private struct Loaded {
        var tables: PolicyTables
        var namespace: String
        var reader = RefusalReader()
    }

    private let logger: Logger
    private var loaded: [String: Loaded] = [:]
    /// The networks whose rules were left by an earlier daemon, or may have been changed by another program.
    private var uncertain: Set<String> = []
    /// By network: the last failure, which is not logged again.
    private var failures: [String: String] = [:]
    private var uncollected = RefusalLedger()

    init(logger: Logger) { self.logger = logger }

    /// The networks that have rules, or may have.
    var networkIDs: Set<String> { uncertain.union(loaded.keys) }

    func tables(of networkID: String) -> PolicyTables? { loaded[networkID]?.tables }

    /// Whether the rules cut the port off; nil if it is uncertain which rules are loaded.
    func isolates(_ link: String, on networkID: String) -> Bool? {
        guard !uncertain.contains(networkID) else { return nil }
        return tables(of: networkID)?.quarantined.contains { $0.link == link } == true
    }

    mutating func adopt(_ networkIDs: some Sequence<String>) { uncertain.formUnion(networkIDs) }
    mutating func suspect(_ networkID: String) { if loaded[networkID] != nil { uncertain.insert(networkID) } }

    /// The network's namespace is gone, and its rules with it.
    mutating func forget(_ networkID: String) {
        (loaded[networkID], failures[networkID]) = (nil, nil)
        uncertain.remove(networkID)
    }

    /// Returns whether it changed anything.
    mutating func apply(
        _ policy: DesiredPolicy, to target: Target, _ nftables: inout NFTablesPool
    ) throws(SwarmError) -> Bool {
        let id = target.network.id
        do throws(SwarmError) {
            let hasChanged = try load(policy, target, &nftables)
            uncertain.remove(id)
            failures[id] = nil
            return hasChanged
        } catch {
            uncertain.insert(id)
            let message = "cannot load the policy rules of network \(target.network.name): \(error)"
            if failures.updateValue(message, forKey: id) != message { logger.error("\(message)") }
            throw SwarmError(.internal, message)
        }
    }

    private mutating func load(
        _ policy: DesiredPolicy, _ target: Target, _ nftables: inout NFTablesPool
    ) throws(SwarmError) -> Bool {
        let (id, namespace) = (target.network.id, target.namespace)
        let former = loaded[id]?.tables
        let trusted = uncertain.contains(id) ? nil : former
        let wanted = PolicyTables(
            target.network, ports: target.ports, policy, after: trusted, random: .random(in: .min ... .max))
        if let wanted, let former = trusted, let steps = wanted.transactions(from: former) {
            do throws(SwarmError) {
                for step in steps { try nftables.run(step, in: namespace) }
                loaded[id]?.reader.remember(wanted.departed(since: former))
                loaded[id]?.tables = wanted
                return !steps.isEmpty
            } catch {
                logger.warning(
                    "failed to update the policy rules in place; reloading them", metadata: ["error": "\(error)"])
            }
        }
        guard wanted != nil || former != nil || uncertain.contains(id) else { return false }
        // A deletion takes the kernel up to 20 ms, and most networks never had these tables.
        let present = try nftables.run("list tables", in: namespace).split(separator: "\n")
        let hasTables = PolicyTables.names.contains { present.contains("table \($0)"[...]) }
        // The counters go with the tables. Those of an earlier daemon are read under today's names.
        if hasTables, var old = loaded[id] ?? wanted.map({ Loaded(tables: $0, namespace: namespace) }) {
            uncollected.add(Self.read(&old, &nftables))
            if loaded[id] != nil { loaded[id] = old }
        }
        guard wanted != nil || hasTables else { return loaded.removeValue(forKey: id) != nil }
        try nftables.run(wanted?.replacement ?? PolicyTables.removal, in: namespace)
        loaded[id] = wanted.map { Loaded(tables: $0, namespace: namespace) }
        return true
    }

    /// Returns the refusals that were counted since the last call.
    mutating func collect(_ nftables: inout NFTablesPool) -> [Refusal] {
        for (id, var network) in loaded {
            uncollected.add(Self.read(&network, &nftables))
            loaded[id] = network
        }
        defer { uncollected = RefusalLedger() }
        return uncollected.refusals
    }

    /// Counters that cannot be read are left for the next call.
    private static func read(_ network: inout Loaded, _ nftables: inout NFTablesPool) -> [Refusal] {
        var listing = ""
        for query in network.tables.refusalQueries {
            guard let output = try? nftables.run(query, in: network.namespace) else { return [] }
            listing += output
        }
        return network.reader.read(listing, network.tables)
    }
}

extension KernelNetwork {
    /// Follows every plan. Returns what was done.
    @discardableResult func applyPolicy(_ desired: DesiredNetworking, _ report: inout NetworkReport) -> [String] {
        var ids = policy.networkIDs.union(desired.policy.networks.keys)
        for id in desired.policy.quarantined { ids.formUnion(desired.sandboxes[id]?.interfaces.map(\.networkID) ?? []) }
        guard !ids.isEmpty else { return [] }
        var ports: [String: [BridgePort]] = [:]
        for (port, link) in portLinks where ids.contains(link.networkID) {
            guard let interface = desired.sandboxes[port.sandboxID]?.interfaces.dropFirst(port.index).first,
                interface.networkID == link.networkID
            else { continue }
            ports[link.networkID, default: []].append(
                BridgePort(link: link.name, containerID: port.sandboxID, interface: interface))
        }
        var done: [String] = []
        for id in ids.sorted() {
            guard let network = desired.networks[id], networkHandles[id] != nil else {
                policy.forget(id)
                continue
            }
            let target = KernelPolicy.Target(network: network, namespace: networkPath(id), ports: ports[id] ?? [])
            do throws(SwarmError) {
                guard try policy.apply(desired.policy, to: target, &nftables) else { continue }
                done.append("loaded the policy rules of network \(network.name)")
            } catch { report.add(.network(id), error.message) }
        }
        return done
    }

    /// The packets that allow lists have refused on this node since the last call.
    package func collectRefusals() -> [Refusal] { policy.collect(&nftables) + egress.collect(&nftables) }

    /// The tables that were last loaded for a network.
    package func policyTables(of networkID: String) -> PolicyTables? { policy.tables(of: networkID) }

    /// Whether the loaded rules cut off exactly those of these containers that have the value true.
    ///
    /// Containers that have no namespace on this node do not count.
    package func hasApplied(quarantines wanted: [String: Bool]) -> Bool {
        guard let desired, desired.untouched.isDisjoint(with: wanted.keys) else { return false }
        return portLinks.allSatisfy { port, link in
            wanted[port.sandboxID].map { $0 == policy.isolates(link.name, on: link.networkID) } ?? true
        }
    }
}
