import ClusterSecurity
import Glibc
import SwarmCore

/// The tables whose `DOCKER-USER` had rules without effect when the node was upgraded.
///
/// Such rules might lock out today's clients. swarmd leaves these tables alone until it finds a jump there.
package struct UserChainHold: Sendable {
    /// After a boot, scripts may still be loading their rules.
    private static let bootPeriod: Duration = .seconds(120)

    private var file: String?
    private var tables: Set<FilterTable> = []
    /// Set on an upgraded node until it has looked at its tables. All are held meanwhile.
    private var decisionTime: ContinuousClock.Instant?

    /// Holds nothing.
    package init() {}

    /// Must come before anything else is written to the two directories.
    package init(dataDirectory: String, runDirectory: String) {
        func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
        let file: String = dataDirectory + "/docker-user-held"
        self.file = file
        if let text = Sysctl.readFile(file) {
            tables = Set(text.split(separator: "\n").compactMap { FilterTable(rawValue: String($0)) })
        } else if ["format-version", "swarm", "containers"].contains(where: { exists(dataDirectory + "/" + $0) }) {
            decisionTime = ContinuousClock.now + (exists(runDirectory + "/network") ? .zero : Self.bootPeriod)
        } else {
            // Without the file, the next start looks at the tables.
            try? hold([])
        }
    }

    var isDecisionDue: Bool { decisionTime.map { $0 <= ContinuousClock.now } ?? false }

    func holds(_ table: FilterTable) -> Bool { decisionTime != nil || tables.contains(table) }

    mutating func hold(_ held: Set<FilterTable>) throws(SwarmError) {
        (tables, decisionTime) = (held, nil)
        guard let file else { return }
        try ProtectedFile.replace(file, with: Array(held.map { $0.rawValue + "\n" }.sorted().joined().utf8))
    }

    mutating func release(_ table: FilterTable) throws(SwarmError) {
        if tables.contains(table) { try hold(tables.subtracting([table])) }
    }
}
