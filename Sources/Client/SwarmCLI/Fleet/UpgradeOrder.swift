package import SwarmModel

/// Decides which node `swarm upgrade` takes next, and whether the quorum can spare it.
package enum UpgradeOrder {
    /// Unfinished nodes come first, so that a bad package never reaches a second one. Then come unreachable managers,
    /// followers, the leader and workers.
    package static func next(of remaining: [Node], unfinished: Set<ObjectID>) -> Node? {
        func rank(_ node: Node) -> Int {
            if unfinished.contains(node.id) { return 0 }
            guard let status = node.managerStatus else { return 4 }
            return !isReachable(node) ? 1 : status.leader == true ? 3 : 2
        }
        return remaining.min { (rank($0), name(of: $0), $0.id) < (rank($1), name(of: $1), $1.id) }
    }

    /// Why the node's daemon must not restart now, or nil if it may. One or two managers can never spare one.
    /// `silent` names the nodes that did not answer just now.
    package static func obstacle(toRestarting id: ObjectID, among nodes: [Node], silent: [String] = []) -> String? {
        let managers: [Node] = nodes.filter { $0.managerStatus != nil }
        guard managers.contains(where: { $0.id == id }) else { return nil }
        let lost: [Node] = managers.filter { $0.id != id && (!isReachable($0) || silent.contains(name(of: $0))) }
        guard !lost.isEmpty, managers.count - 1 - lost.count <= managers.count / 2 else { return nil }
        return "its restart would lose the quorum, because these managers are unreachable: "
            + lost.map(name).sorted().joined(separator: ", ") + ". Bring them back, or demote them."
    }

    /// The node's label or else its address, with `user` in place of the label's user.
    package static func sshAddress(of node: Node, user: String?, defaultUser: String?) -> String {
        let label: Substring? = node.spec.labels[Server.addressLabel]?.trimmingPrefix("ssh://")
        if let label, user == nil { return String(label) }
        let host: Substring? = label?.split(separator: "@").last ?? node.managerStatus?.addr.split(separator: ":").first
        return ((user ?? defaultUser).map { $0 + "@" } ?? "") + (host.map(String.init) ?? node.status.addr ?? "")
    }

    static func name(of node: Node) -> String { node.description.hostname ?? node.id }

    static func version(of node: Node) -> String {
        node.description.engine.swarmdVersion ?? node.description.engine.engineVersion ?? "unknown"
    }

    static func isReachable(_ node: Node) -> Bool {
        node.status.state == "ready" && (node.managerStatus?.reachability ?? "reachable") == "reachable"
    }
}
