import CNetlink
import Logging
import Overlay
import SwarmCore

/// What the decision to track tunnel packets depends on. A decision holds for as long as this stays the same.
package struct FirewallRevision: Sendable, Equatable {
    package let tunnelPort: UInt16
    let changes: Int
    let legacyFingerprint: [UInt8]?
}

/// Lets the uplinks' traffic pass the host's own firewall: ufw, Docker's rules, firewalld, or plain iptables or
/// nftables. swarmd's own table decides what may enter an uplink.
struct HostFirewall {
    enum Family: Sendable {
        case ipv4, ipv6

        /// The nftables families `ip` and `inet`, or `ip6`. The rules in `inet` chains serve IPv6 too.
        var tableFamilies: [UInt8] { self == .ipv4 ? [2, 1] : [10] }
    }

    /// A pinned namespace; nil is the daemon's own.
    let namespace: String?
    /// The name prefix of the uplinks.
    let prefix: String
    let family: Family
    let logger: Logger
    /// Nil before the first update.
    private(set) var isOpen: Bool?
    private(set) var legacyFingerprint: [UInt8]?
    private var loggedFailures: Set<String> = []

    init(namespace: String?, prefix: String, family: Family = .ipv4, logger: Logger) {
        (self.namespace, self.prefix, self.family, self.logger) = (namespace, prefix, family, logger)
    }

    /// Adds the accept rules where they are needed and missing, or removes them all.
    /// - Returns: what was changed.
    mutating func update(isOpen: Bool) -> [String] {
        self.isOpen = isOpen
        let (prefix, family): (String, Family) = (prefix, family)
        let outcomes: [Result<String, SwarmError>] =
            (try? openInNetworkNamespace(namespace) { () throws(SwarmError) in
                Self.updateTables(family, prefix: prefix, isOpen: isOpen)
            }) ?? []
        var (changes, failures): ([String], Set<String>) = ([], [])
        for outcome in outcomes {
            switch outcome {
            case .success(let change): changes.append(change)
            case .failure(let error): failures.insert(error.description)
            }
        }
        for failure in failures.subtracting(loggedFailures) { warn(failure) }
        loggedFailures = failures
        legacyFingerprint = nil
        return changes + updateLegacy()
    }

    /// Does the same for iptables-legacy, if its table has changed since the last call.
    mutating func updateLegacy() -> [String] {
        guard let isOpen else { return [] }
        let (prefix, known): (String, [UInt8]?) = (prefix, legacyFingerprint)
        let legacy: LegacyIPTables = family == .ipv4 ? .ipv4 : .ipv6
        do throws(SwarmError) {
            legacyFingerprint = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
                legacy.fingerprint()
            }
            guard legacyFingerprint != nil, legacyFingerprint != known else { return [] }
            return try openInNetworkNamespace(namespace) { () throws(SwarmError) in
                let chain: ForwardChain = try legacy.forwardChain()
                guard isOpen ? chain.change != nil : !chain.ownRules.isEmpty else { return [] }
                try legacy.change(chain, prefix: prefix, isAccepted: isOpen)
                return [Self.summary(isOpen, "chain FORWARD of \(legacy.program)-legacy")]
            }
        } catch {
            warn(error.description)
            return []
        }
    }

    private func warn(_ failure: String) {
        logger.warning(
            "cannot update the host's firewall, which may drop container traffic; let it forward \(prefix)+",
            metadata: ["error": "\(failure)"])
    }

    private static func summary(_ isOpen: Bool, _ place: String) -> String {
        isOpen ? "allowed container traffic in \(place)" : "removed swarmd's rules from \(place)"
    }

    private static func updateTables(_ family: Family, prefix: String, isOpen: Bool) -> [Result<String, SwarmError>] {
        let (tables, chains): (ForeignTables, [ForeignTables.Chain])
        do throws(SwarmError) {
            tables = ForeignTables(socket: try NetlinkSocket(NETLINK_NETFILTER))
            chains = try tables.forwardChains(for: family)
        } catch { return [.failure(error)] }
        return chains.compactMap { chain in
            do throws(SwarmError) {
                return try update(chain, in: tables, prefix: prefix, isOpen: isOpen).map { .success($0) }
            } catch { return .failure(error) }
        }
    }

    private static func update(
        _ chain: ForeignTables.Chain, in tables: ForeignTables, prefix: String, isOpen: Bool
    ) throws(SwarmError) -> String? {
        let place: String = "chain \(chain.name) of table \(chain.family == 10 ? "ip6 " : "")\(chain.table)"
        guard isOpen else {
            guard !chain.content.ownRules.isEmpty else { return nil }
            try tables.change(chain, deleting: chain.content.ownRules, accepting: nil, after: nil)
            return summary(false, place)
        }
        guard let change = chain.content.change else { return nil }
        do throws(SwarmError) {
            try tables.change(chain, deleting: change.delete, accepting: prefix, after: change.after)
            return summary(true, place)
        } catch {
            // Since version 2.2, only firewalld itself may change its table.
            guard error.code == .permissionDenied, chain.table == "firewalld" else { throw error }
            guard try !tables.hasRule(containing: prefix, inTableOf: chain) else { return nil }
            try HostCommand.run("firewall-cmd", ["--zone=trusted", "--add-interface=\(prefix)+"])
            return summary(true, "firewalld's zone trusted")
        }
    }
}
