import ClusterSecurity
import SwarmCore

/// The tables whose `DOCKER-USER` had rules without effect when the node was upgraded.
///
/// Such rules might lock out today's clients. swarmd leaves these tables alone until it finds a jump there, or the
/// swarm has the newest feature level.
package struct UserChainHold: Sendable {
    /// After a boot, scripts may still be loading their rules.
    private static let bootPeriod: Duration = .seconds(120)

    /// A firewall that reloads has no rules for less than this time.
    private static let reloadPeriod: Duration = .seconds(10)

    private var file: String?
    private var tables: Set<FilterTable> = []
    /// Set while all tables are held, until the node has looked at them.
    private var decisionTime: ContinuousClock.Instant?
    /// Until these times, a table without rules may be about to get them again.
    private var rulesExpected: [FilterTable: ContinuousClock.Instant] = [:]

    /// Holds nothing.
    package init() {}

    package init(dataDirectory: String) {
        let file: String = dataDirectory + "/docker-user-held"
        self.file = file
        // A full disk can keep the migration from writing the file.
        let lines: [Substring]? = Sysctl.readFile(file)?.split(separator: "\n")
        tables = Set(lines?.compactMap { FilterTable(rawValue: String($0)) } ?? FilterTable.allCases)
        let uptime: Double? = Sysctl.readFile("/proc/uptime").flatMap { Double($0.prefix { $0 != " " }) }
        let endOfBoot: ContinuousClock.Instant = ContinuousClock.now + Self.bootPeriod - .seconds(uptime ?? 0)
        if tables.count == FilterTable.allCases.count {
            decisionTime = endOfBoot
        } else {
            for table in tables { rulesExpected[table] = max(endOfBoot, ContinuousClock.now + Self.reloadPeriod) }
        }
    }

    var isDecisionDue: Bool { decisionTime.map { $0 <= ContinuousClock.now } ?? false }

    func holds(_ table: FilterTable) -> Bool { tables.contains(table) }

    func mayHaveRules(_ table: FilterTable) -> Bool { rulesExpected[table].map { $0 > ContinuousClock.now } ?? false }

    mutating func noteRules(in table: FilterTable) {
        let end: ContinuousClock.Instant = ContinuousClock.now + Self.reloadPeriod
        rulesExpected[table] = max(rulesExpected[table] ?? end, end)
    }

    mutating func hold(_ held: Set<FilterTable>) throws(SwarmError) {
        (tables, decisionTime) = (held, nil)
        guard let file else { return }
        try ProtectedFile.replace(file, with: Array(held.map { $0.rawValue + "\n" }.sorted().joined().utf8))
    }

    mutating func release(_ table: FilterTable) throws(SwarmError) {
        if decisionTime == nil, tables.contains(table) { try hold(tables.subtracting([table])) }
    }
}
