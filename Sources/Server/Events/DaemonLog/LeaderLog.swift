/// Turns a manager's view of the Raft leader into log entries.
package struct LeaderLog: Sendable {
    package struct Leader: Sendable {
        package var id: String
        package var hostname: String?
        package var isThisNode: Bool

        package init(id: String, hostname: String?, isThisNode: Bool) {
            (self.id, self.hostname, self.isThisNode) = (id, hostname, isThisNode)
        }
    }

    /// The term of the leader that was logged last; nil after its loss was logged.
    private var loggedTerm: UInt64?

    package init() {}

    /// Takes the term of the current leader, which is nil during an election.
    ///
    /// `leader` is called only for a new term. A manager learns the term before the node's ID, so it may return nil.
    package mutating func observe(term: UInt64?, isManager: Bool, leader: () -> Leader?) -> LogEntry? {
        guard isManager else {
            loggedTerm = nil
            return nil
        }
        guard term != loggedTerm else { return nil }
        guard let term else {
            loggedTerm = nil
            return LogEntry(.warning, event: "leader.lost", "this manager has no leader; waiting for an election")
        }
        guard let leader = leader() else { return nil }
        loggedTerm = term
        var fields = ["leader.id": leader.id, "term": "\(term)"]
        fields["leader.name"] = leader.hostname
        let message = leader.isThisNode ? "this manager is now the leader" : "another manager is now the leader"
        return LogEntry(.info, event: "leader.elected", message, fields)
    }
}
