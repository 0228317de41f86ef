import LoadBalancer
import Logging
import Overlay
package import Reports
package import SwarmCore

/// Keeps the kernel's `MirrorTable` up to date.
struct KernelMirror {
    /// Nil until the firewall has been read. The table of an earlier daemon stays until then.
    var wanted: FirewallMirror?
    /// Rises with every change to the host's firewall, including its sets.
    var changes = 0
    /// The fingerprints of the tables of iptables-legacy, which sends no notifications.
    var legacyTables: [FilterTable: [UInt8]] = [:]
    /// Why the table could not be loaded.
    private(set) var failure: String?
    private var loaded: MirrorTable?
    private var isKnown = false

    /// For when another program has changed the table.
    mutating func suspect() { isKnown = false }

    mutating func load(
        members: Set<IPv4Address>, relayed: some Sequence<PublishedPort.Key>,
        _ configuration: KernelNetwork.Configuration, _ nftables: inout NFTablesPool, logger: Logger
    ) {
        guard let wanted else { return }
        let table = MirrorTable(wanted, members: members, relayed: relayed)
        guard !isKnown || table != loaded else { return }
        do throws(SwarmError) {
            if let table {
                try nftables.replace(
                    table.replacement(prefix: configuration.namePrefix), in: configuration.hostNamespace)
            } else {
                try nftables.run(WholeTable.removal(of: MirrorTable.tableName), in: configuration.hostNamespace)
            }
            (loaded, isKnown, failure) = (table, true, nil)
        } catch {
            guard exchange(&failure, with: error.message) != error.message else { return }
            logger.error("cannot apply the host's firewall to published ports", metadata: ["error": "\(error)"])
        }
    }
}

extension KernelNetwork {
    /// Makes published ports follow these verdicts.
    package func setMirror(_ verdicts: FirewallMirror) {
        mirror.wanted = verdicts
        loadMirror()
    }

    package var mirrorChanges: Int { mirror.changes }
    package var mirrorFailure: String? { mirror.failure }

    /// The published ports with their addresses. An empty list stands for all addresses.
    package var portAddresses: [(port: RulePorts, addresses: [IPSubnet])] {
        let ports = (desired?.publishedPorts ?? []).filter { $0.policy.serviceID != PublishedPort.trialService }
        return ports.sorted { $0.key < $1.key }.map { port in
            let bound = port.hostAddress?.description ?? port.key.boundIPv6Address?.description
            let addresses = bound.flatMap { IPSubnet($0) }.map { [$0] } ?? port.policy.addresses
            return (RulePorts(port.publishedPort, transport: port.transport.rawValue), addresses)
        }
    }

    func loadMirror() {
        guard host != nil else { return }
        mirror.load(
            members: desired?.tunnel?.peers ?? [], relayed: observed.ipv6.relays.keys, configuration, &nftables,
            logger: logger)
    }

    func noteFirewallChange() {
        mirror.changes += 1
        mirrorEvents.continuation.yield()
    }
}
