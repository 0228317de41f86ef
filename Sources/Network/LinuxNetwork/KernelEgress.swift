import Logging
import Overlay
import SwarmCore

/// Loads egress lists into the networks' namespaces, and reads their counters. It runs beside ``KernelPolicy``.
struct KernelEgress {
    /// One network that exists in the kernel.
    struct Target {
        let network: DesiredNetwork
        let namespace: String
        var members: [String: EgressTables.Member] = [:]
        var containers: Set<String> = []
        /// The links of containers from before the daemon's start, whose tasks are not known yet.
        var unknownLinks: Set<String> = []
    }

    private struct Loaded {
        var tables: EgressTables
        var target: Target
        var reader: RefusalReader = RefusalReader()
    }

    private var loaded: [String: Loaded] = [:]
    /// The networks whose rules were left by an earlier daemon, or may have been changed by another program.
    private var uncertain: Set<String> = []
    private var uncollected: RefusalLedger = RefusalLedger()
    /// By network: the last failure, which is not logged again.
    fileprivate var failures: [String: String] = [:]

    var networkIDs: Set<String> { uncertain.union(loaded.keys) }

    mutating func adopt(_ networkIDs: some Sequence<String>) { uncertain.formUnion(networkIDs) }
    mutating func suspect(_ networkID: String) { if loaded[networkID] != nil { uncertain.insert(networkID) } }

    mutating func forget(_ networkID: String) {
        (loaded[networkID], failures[networkID]) = (nil, nil)
        uncertain.remove(networkID)
    }

    /// Returns whether it changed anything.
    mutating func apply(_ target: Target, nodes: Set<String>, _ nftables: inout NFTablesPool) throws(SwarmError) -> Bool
    {
        let (id, namespace): (String, String) = (target.network.id, target.namespace)
        func tables(closing links: Set<String>, after former: EgressTables?) -> EgressTables? {
            EgressTables(target.network, members: target.members, closedLinks: links, nodes: nodes, after: former)
        }
        if !uncertain.contains(id), let former = loaded[id]?.tables,
            let wanted = tables(closing: former.closedLinks.intersection(target.unknownLinks), after: former),
            let steps = wanted.transactions(from: former),
            steps.allSatisfy({ (try? nftables.run($0, in: namespace)) != nil })
        {
            loaded[id]?.tables = wanted
            loaded[id]?.target = target
            return !steps.isEmpty
        }
        uncertain.insert(id)
        let hasTables: Bool = try nftables.run("list tables", in: namespace).contains(EgressTables.filterName)
        let limited: String =
            hasTables && !target.unknownLinks.isEmpty ? try nftables.run(EgressTables.linkQuery, in: namespace) : ""
        let wanted: EgressTables? = tables(
            closing: target.unknownLinks.filter { limited.contains("\"\($0)\"") }, after: nil)
        let fresh: Loaded? = wanted.map { Loaded(tables: $0, target: target) }
        if hasTables {
            // The counters go with the tables. Those of an earlier daemon are read under today's names.
            loaded[id] = loaded[id] ?? fresh
            read(id, &nftables)
        }
        if wanted != nil || hasTables { try nftables.run(wanted?.replacement ?? EgressTables.removal, in: namespace) }
        loaded[id] = fresh
        uncertain.remove(id)
        return wanted != nil || hasTables
    }

    /// Saves the counters of containers that are about to go, perhaps together with their network.
    mutating func prepare(for desired: DesiredNetworking, _ nftables: inout NFTablesPool) {
        for (id, network) in loaded
        where network.target.containers.contains(where: { desired.sandboxes[$0]?.egressLimit == nil }) {
            read(id, &nftables)
        }
    }

    /// Returns the refusals that were counted since the last call.
    mutating func collect(_ nftables: inout NFTablesPool) -> [Refusal] {
        for id in loaded.keys { read(id, &nftables) }
        return exchange(&uncollected, with: RefusalLedger()).refusals
    }

    /// Counters that cannot be read are left for the next call.
    private mutating func read(_ id: String, _ nftables: inout NFTablesPool) {
        guard var network = loaded[id],
            let outputs = try? network.tables.refusalQueries.map({ try nftables.run($0, in: network.target.namespace) })
        else { return }
        uncollected.add(network.reader.read(outputs.joined(), network.tables))
        loaded[id] = network
    }
}

extension KernelNetwork {
    /// Follows every plan. Returns what was done.
    @discardableResult func applyEgress(_ desired: DesiredNetworking, _ report: inout NetworkReport) -> [String] {
        var ids: Set<String> = egress.networkIDs
        for sandbox in desired.sandboxes.values where sandbox.egressLimit != nil {
            ids.formUnion(sandbox.interfaces.map(\.networkID))
        }
        var targets: [String: KernelEgress.Target] = [:]
        for id in ids {
            guard networkHandles[id] != nil else {
                egress.forget(id)
                continue
            }
            targets[id] = desired.networks[id].map { KernelEgress.Target(network: $0, namespace: networkPath(id)) }
        }
        guard !targets.isEmpty else { return [] }
        for (port, link) in portLinks {
            guard let sandbox = desired.sandboxes[port.sandboxID] else {
                targets[link.networkID]?.unknownLinks.insert(link.name)
                continue
            }
            guard let limit = sandbox.egressLimit,
                let interface = sandbox.interfaces.first(where: { $0.networkID == link.networkID })
            else { continue }
            targets[link.networkID]?.members[link.name] = EgressTables.Member(mac: interface.mac, limit: limit)
            targets[link.networkID]?.containers.insert(sandbox.id)
        }
        let members: [IPv4Address] = desired.tunnel.map { [$0.address] + $0.peers } ?? []
        let nodes: Set<String> = Set((members + observed.host.addresses).map(\.description))
            .union(observed.ipv6.host.attachedSubnets.map(\.address.description))
        var done: [String] = []
        for (id, target) in targets.sorted(by: { $0.key < $1.key }) {
            let subject: String = "the egress lists of network \(target.network.name)"
            do throws(SwarmError) {
                if try egress.apply(target, nodes: nodes, &nftables) { done.append("loaded \(subject)") }
                egress.failures[id] = nil
            } catch {
                let message: String = "cannot load \(subject): \(error)"
                if egress.failures.updateValue(message, forKey: id) != message { logger.error("\(message)") }
                report.add(.network(id), message)
            }
        }
        return done
    }
}
