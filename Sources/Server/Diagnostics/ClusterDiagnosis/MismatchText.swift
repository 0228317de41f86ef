import Reports

/// Describes the mismatches of one table in a user's terms.
struct MismatchText {
    private static let restart = "restart swarmd on that node, which stops no container"

    let table: TableID
    let network: String?
    /// By address: the task that has it.
    let owners: [String: String]?

    var check: Finding.Check {
        switch table.kind {
        case .store: .store
        case .assignment, .endpoints: .assignments
        case .dns: .dns
        case .virtualIPs, .ports: .balancers
        case .forwarding: .forwarding
        case .allowLists, .bridgePorts: .policy
        }
    }

    var incomplete: Difference {
        Difference(check, id: "incomplete", "more entries differ than were compared", remedy: remedy)
    }

    func unreadable(_ error: String) -> Difference { difference("error", "\(place) cannot be read: \(error)") }

    func differences(_ mismatch: ExpectedTable.Mismatch) -> [Difference] {
        let key = mismatch.key
        guard table.kind != .store, table.kind != .assignment else { return [objectDifference(mismatch)] }
        return mismatch.missing.map { difference("\(key) -\($0)", message(mismatch, $0, isMissing: true)) }
            + mismatch.unexpected.map { difference("\(key) +\($0)", message(mismatch, $0, isMissing: false)) }
    }

    /// The identifier has only what the node holds, so that a node that is stuck shows while the store goes on.
    private func objectDifference(_ mismatch: ExpectedTable.Mismatch) -> Difference {
        let subject = mismatch.subject ?? mismatch.key
        let message =
            switch (mismatch.unexpected.first, mismatch.missing.first) {
            case (let found?, let expected?): "\(place) has \(subject) at \(found) instead of \(expected)"
            case (nil, _): "\(place) lacks \(subject)"
            case (_, nil): "\(place) still has \(subject)"
            }
        return difference("\(mismatch.key) \(mismatch.unexpected.first ?? "")", message)
    }

    private func message(_ mismatch: ExpectedTable.Mismatch, _ value: String, isMissing: Bool) -> String {
        let network = "network \(network ?? table.network)"
        let address = owners?[value].map { "\($0) (\(value))" } ?? value
        let subject = mismatch.subject ?? "\(mismatch.key), which the store does not have,"
        switch table.kind {
        case .dns:
            return "\(mismatch.key) on \(network) \(isMissing ? "does not resolve" : "wrongly resolves") to \(address)"
        case .forwarding, .allowLists, .bridgePorts:
            return "\(network) has \(isMissing ? "no" : "a stale") \(value) for \(mismatch.subject ?? mismatch.key)"
        case .virtualIPs, .ports:
            return "\(subject) on \(network) \(isMissing ? "does not lead" : "wrongly leads") to \(address)"
        case .store, .assignment, .endpoints:
            return "in the assignment, \(subject) on \(network) \(isMissing ? "lacks" : "still has") \(address)"
        }
    }

    private var place: String {
        let network = "network \(network ?? table.network)"
        return switch table.kind {
        case .store: "the manager's store"
        case .assignment, .endpoints: "the assignment"
        case .dns: "DNS on \(network)"
        case .virtualIPs, .ports, .allowLists, .bridgePorts: "the ruleset of \(network)"
        case .forwarding: "the forwarding table of \(network)"
        }
    }

    private var remedy: String {
        switch table.kind {
        case .store:
            "check that manager's disk and its connection to the leader; if this stays, demote it and promote it again"
        case .assignment, .endpoints: "check that node's connection to the leader; if this stays, " + Self.restart
        case .dns: Self.restart
        case .virtualIPs, .ports, .forwarding, .allowLists, .bridgePorts:
            "swarmd repairs changes by other programs within 30 s; if this stays, read its log and " + Self.restart
        }
    }

    private func difference(_ id: String, _ message: String) -> Difference {
        Difference(check, id: "\(table.kind) \(table.network) \(id)", message, remedy: remedy)
    }
}
