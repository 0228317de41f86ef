import Glibc
import HostSystem
import LoadBalancer
import Logging
import Overlay
import Reports
import SwarmCore

/// Keeps `DOCKER-USER` and the jump to it in the host's filter tables, as dockerd would.
struct UserChainKeeper {
    /// A script that flushes a table goes on to delete or create chains, which would fail if they were back already.
    /// So a chain without rules is restored only after this time.
    private static let reloadTime: Duration = .seconds(2)

    /// A pinned namespace; nil is the daemon's own.
    private let namespace: String?
    private let logger: Logger
    private let isLegacyDefault: Bool = Self.findsLegacyProgram()
    private var hold: UserChainHold
    /// Empty until the start.
    private var tables: [FilterTable] = []
    private(set) var fingerprints: [FilterTable: [UInt8]] = [:]
    private var dueTimes: [FilterTable: ContinuousClock.Instant] = [:]
    private var loggedFailures: [FilterTable: String] = [:]

    init(namespace: String?, hold: UserChainHold, logger: Logger) {
        (self.namespace, self.hold, self.logger) = (namespace, hold, logger)
    }

    mutating func start() {
        let hasIPv6: Bool = Sysctl.exists("net/ipv6/conf/all")
        tables = FilterTable.allCases.filter { hasIPv6 || !$0.isIPv6 }
        for table in tables { dueTimes[table] = ContinuousClock.now }
        for change in update(isThorough: true) { logger.info("\(change)") }
    }

    /// - Parameter isThorough: false reads only the tables that are due, and legacy ones that have changed.
    /// - Returns: what was changed.
    mutating func update(isThorough: Bool) -> [String] {
        let isDeciding: Bool = hold.isDecisionDue
        if isDeciding { decide() }
        var changes: [String] = []
        for table in tables {
            let isDue: Bool = dueTimes[table].map { $0 <= ContinuousClock.now } ?? false
            guard hasChanged(table) || isThorough || isDeciding || isDue else { continue }
            let dueTime: ContinuousClock.Instant? = dueTimes.removeValue(forKey: table)
            do throws(SwarmError) {
                if let change = try update(table, dueTime: dueTime) { changes.append(change) }
                loggedFailures[table] = nil
            } catch {
                guard loggedFailures.updateValue(error.message, forKey: table) != error.message else { continue }
                logger.warning(
                    "cannot set up the chain \(UserChain.name) of \(table.rawValue)", metadata: ["error": "\(error)"])
            }
        }
        return changes
    }

    var isHolding: Bool { tables.contains(where: hold.holds) }

    /// The held tables that have rules, or had them a moment ago.
    mutating func heldPrograms() -> [String] {
        let held: [FilterTable] = tables.filter(hold.holds)
        for table in held where (try? read(table))?.isDormant != false { hold.noteRules(in: table) }
        return held.filter(hold.mayHaveRules).map(\.rawValue)
    }

    /// Returns what was changed.
    mutating func release() -> [String] {
        for program in heldPrograms() {
            logger.warning("the rules in \(UserChain.name) of \(program) now apply, as the swarm has feature level 18")
        }
        record(held: [])
        return update(isThorough: true)
    }

    /// Removes the chains that nobody uses.
    mutating func remove() {
        for table in tables where !hold.holds(table) {
            guard let chain = try? read(table), chain.isUnused else { continue }
            _ = try? openInNetworkNamespace(namespace) { () throws(SwarmError) in try table.remove(chain) }
        }
        tables = []
    }

    func findings(for ports: [PublishedPort], _ observed: ObservedNetworking) -> [Finding] {
        var (findings, dormant): ([Finding], [String]) = ([], [])
        for table in tables {
            guard let chain = try? read(table), chain.rules?.isEmpty == false else { continue }
            if chain.isDormant { dormant.append(table.rawValue) }
            if table.isIPv6, chain.hasRules, !observed.ipv6.relays.isEmpty {
                findings.append(UserChainReview.finding(relayedPorts: observed.ipv6.relays.count))
            }
            let listing: String? = try? openInNetworkNamespace(namespace) { () throws(SwarmError) in
                try table.listing()
            }
            findings += UserChainReview(program: table.rawValue, listing: listing ?? "")
                .findings(for: ports, in: observed.hostRuleset)
        }
        return (dormant.isEmpty ? [] : [UserChainReview.finding(dormantIn: dormant)]) + findings
    }

    private mutating func update(_ table: FilterTable, dueTime: ContinuousClock.Instant?) throws(SwarmError) -> String?
    {
        let chain: UserChain = try read(table)
        if chain.isReached { try hold.release(table) }
        let isLegacy: Bool = table.legacy != nil
        // A table that the host's `iptables` does not write is not created: tools choose theirs by what exists.
        let isInUse: Bool = isLegacy == isLegacyDefault || chain.rules != nil || isLegacy && chain.forward != nil
        guard isInUse, !hold.holds(table), let repair = chain.repair else { return nil }
        let due: ContinuousClock.Instant = dueTime ?? ContinuousClock.now + Self.reloadTime
        guard chain.hasRules || due <= ContinuousClock.now else {
            dueTimes[table] = due
            return nil
        }
        try openInNetworkNamespace(namespace) { () throws(SwarmError) in try table.perform(repair, on: chain) }
        return "made FORWARD of \(table.rawValue) jump to \(UserChain.name) once"
    }

    /// A table that cannot be read may have rules.
    private mutating func decide() {
        let held: [FilterTable] = tables.filter { (try? read($0))?.isDormant != false }
        for table in held {
            logger.warning("the rules in \(UserChain.name) of \(table.rawValue) stay unused; see swarmctl doctor")
        }
        record(held: held)
    }

    private mutating func record(held: [FilterTable]) {
        do throws(SwarmError) { try hold.hold(Set(held)) } catch {
            logger.warning("cannot record the state of \(UserChain.name)", metadata: ["error": "\(error)"])
        }
    }

    private func read(_ table: FilterTable) throws(SwarmError) -> UserChain {
        try openInNetworkNamespace(namespace) { () throws(SwarmError) in try table.userChain() }
    }

    /// nftables sends notifications instead.
    private mutating func hasChanged(_ table: FilterTable) -> Bool {
        guard let legacy = table.legacy else { return false }
        let found: [UInt8]? = try? openInNetworkNamespace(namespace) { () throws(SwarmError) in legacy.fingerprint() }
        return exchange(&fingerprints[table], with: found) != found
    }

    private static func findsLegacyProgram() -> Bool {
        Program.find("iptables").flatMap(Posix.realPath)?.hasSuffix("legacy-multi") == true
    }
}
