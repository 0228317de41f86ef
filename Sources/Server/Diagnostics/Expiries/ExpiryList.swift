package import Reports
package import SwarmCore

/// All that expires, the most urgent first. `swarmctl doctor`, the dashboard and the metrics show this one list.
package struct ExpiryList: Sendable, Codable {
    package struct Row: Sendable, Codable, Equatable {
        /// Text, because a node of a later release may know more kinds.
        package let kind: String
        package let name: String
        package let expiresAt: Timestamp
        package let state: Expiry.State
        package var message: String
        package let remedy: String
        /// The nodes that have it. Nil in one node's list, and for what belongs to the whole swarm.
        package var nodes: [String]?
        fileprivate var privateName: String?

        enum CodingKeys: String, CodingKey {
            case kind = "Kind", name = "Name", expiresAt = "ExpiresAt", state = "State", message = "Message"
            case remedy = "Remedy", nodes = "Nodes", privateName = "PrivateName"
        }
    }

    static let maximumRowsPerKind: Int = 100
    static let maximumFindingsPerKind: Int = 10
    private static let swarmWide: Set<Expiry.Kind?> = [
        .swarmRoot, .identityRoot, .token, .edgeCertificate, .acmeCA, .peerRoot, .backupCA,
    ]

    package private(set) var rows: [Row]
    /// The nodes whose part is missing.
    package var unanswered: [String] = []

    enum CodingKeys: String, CodingKey { case rows = "Expiries", unanswered = "Unanswered" }

    package init(_ expiries: [Expiry], at now: Timestamp) {
        let all: [Row] = expiries.compactMap { expiry in
            expiry.state(at: now).map {
                Row(
                    kind: expiry.kind.rawValue, name: expiry.name, expiresAt: expiry.term.end, state: $0,
                    message: expiry.message(at: now), remedy: expiry.remedy, privateName: expiry.privateName)
            }
        }
        rows = Self.ordered(all) { [$0.kind, $0.name] }
    }

    /// Joins the lists of nodes, which come with their names.
    package init(merging lists: [(node: String, list: ExpiryList)]) {
        let all: [Row] = lists.flatMap { node, list in
            list.rows.map { row in
                var row: Row = row
                if !Self.swarmWide.contains(Expiry.Kind(rawValue: row.kind)) { row.nodes = [node] }
                return row
            }
        }
        rows = Self.ordered(all) {
            $0.nodes == nil ? [$0.kind, $0.name] : [$0.kind, $0.name, $0.state.rawValue, $0.message]
        }
    }

    /// Of the rows with one key, the most urgent stays and gets the others' nodes.
    private static func ordered(_ all: [Row], key: (Row) -> [String]) -> [Row] {
        var (rows, places, counts): ([Row], [[String]: Int], [String: Int]) = ([], [:], [:])
        for row in all.sorted(by: { ($1.state, $0.expiresAt, $0.name) < ($0.state, $1.expiresAt, $1.name) }) {
            if let place = places[key(row)] {
                rows[place].nodes = rows[place].nodes.map { ($0 + (row.nodes ?? [])).sorted() }
            } else if counts[row.kind, default: 0] < maximumRowsPerKind {
                counts[row.kind, default: 0] += 1
                places[key(row)] = rows.count
                rows.append(row)
            }
        }
        return rows
    }

    /// Only admins may know whose tokens and certificates there are.
    package func shown(toAdmin: Bool) -> ExpiryList {
        var list: ExpiryList = self
        for (index, row) in rows.enumerated() {
            list.rows[index].privateName = nil
            guard toAdmin, let name = row.privateName else { continue }
            let words: [String] = row.message.split(separator: " ").map { $0 == row.name ? name : String($0) }
            list.rows[index].message = words.joined(separator: " ")
        }
        return list
    }

    package var findings: [Finding] {
        var counts: [String: Int] = [:]
        let shown: [Row] = rows.filter { $0.state > .ok }
        return shown.compactMap { row in
            counts[row.kind, default: 0] += 1
            let place: Int = counts[row.kind, default: 0]
            guard place <= Self.maximumFindingsPerKind else { return nil }
            let rest: Int = place < Self.maximumFindingsPerKind ? 0 : shown.count { $0.kind == row.kind } - place
            let nodes: String =
                row.nodes.map { $0.prefix(3).joined(separator: ", ") + ($0.count > 3 ? ", …: " : ": ") } ?? ""
            let message: String = nodes + row.message + (rest > 0 ? " (and \(rest) more of this kind)" : "")
            // An upgrade stops at a problem of the daemon, which only a node without identities is.
            let check: Finding.Check = row.kind == Expiry.Kind.taskIdentity.rawValue ? .daemon : .clock
            var finding: Finding = .note(check, message, remedy: row.remedy)
            (finding.status, finding.nodes, finding.expiry) = (
                row.state == .urgent ? .problem : .note, row.nodes, row.kind
            )
            return finding
        }
    }
}
