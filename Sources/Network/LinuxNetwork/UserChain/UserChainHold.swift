import ClusterSecurity
import SwarmCore

/// The tables whose `DOCKER-USER` had rules without effect when the node was upgraded.
///
/// Such rules might lock out today's clients. swarmd leaves these tables alone until it finds a jump there, or the
/// swarm has the newest feature level.
package struct UserChainHold: Sendable {
    /// After a boot, scripts may still be loading their rules.
    private static let bootPeriod: Duration = .seconds(120)

    private var file: String?
    private var tables: Set<FilterTable> = []
    /// Set while all tables are held, until the node has looked at them.
    private var decisionTime: ContinuousClock.Instant?

    /// Holds nothing.
    package init() {}

    package init(dataDirectory: String) {
        let file: String = dataDirectory + "/docker-user-held"
        self.file = file
        // A full disk can keep the migration from writing the file.
        let lines: [Substring]? = Sysctl.readFile(file)?.split(separator: "\n")
        tables = Set(lines?.compactMap { FilterTable(rawValue: String($0)) } ?? FilterTable.allCases)
        guard tables.count == FilterTable.allCases.count else { return }
        let uptime: Double? = Sysctl.readFile("/proc/uptime").flatMap { Double($0.prefix { $0 != " " }) }
        decisionTime = ContinuousClock.now + Self.bootPeriod - .seconds(uptime ?? 0)
    }

    var isDecided: Bool { decisionTime == nil }
    var isDecisionDue: Bool { decisionTime.map { $0 <= ContinuousClock.now } ?? false }

    func holds(_ table: FilterTable) -> Bool { tables.contains(table) }

    mutating func hold(_ held: Set<FilterTable>) throws(SwarmError) {
        (tables, decisionTime) = (held, nil)
        guard let file else { return }
        try ProtectedFile.replace(file, with: Array(held.map { $0.rawValue + "\n" }.sorted().joined().utf8))
    }

    mutating func release(_ table: FilterTable) throws(SwarmError) {
        if isDecided, tables.contains(table) { try hold(tables.subtracting([table])) }
    }
}
