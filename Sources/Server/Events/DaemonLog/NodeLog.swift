import SwarmModel

/// The log entries for changes of a node.
enum NodeLog {
    static func joined(_ node: Node) -> LogEntry { entry(.info, "node.joined", "node joined the swarm", node) }

    static func removed(_ node: Node) -> LogEntry { entry(.info, "node.removed", "node was removed", node) }

    static func entries(from old: Node, to new: Node) -> [LogEntry] {
        var entries: [LogEntry] = []
        if let entry = status(from: old.status, to: new) { entries.append(entry) }
        if old.spec.role != new.spec.role {
            entries.append(entry(.info, "node.role", "node's role changed", new, ["previous": old.spec.role]))
        }
        if old.spec.availability != new.spec.availability {
            let fields = ["availability": new.spec.availability, "previous": old.spec.availability]
            entries.append(entry(.info, "node.availability", "node's availability changed", new, fields))
        }
        for kind in NodePressure.allCases where (old.description[kind] == nil) != (new.description[kind] == nil) {
            let fields = ["resource": kind.rawValue, "reason": new.description[kind]].compactMapValues(\.self)
            entries.append(
                new.description[kind] == nil
                    ? entry(.info, "node.pressure.ended", "node has room again", new, fields)
                    : entry(.warning, "node.pressure", "node is under pressure", new, fields))
        }
        switch (old.managerStatus?.reachability, new.managerStatus?.reachability) {
        case ("reachable", "unreachable"):
            entries.append(entry(.warning, "manager.unreachable", "manager is unreachable", new))
        case ("unreachable", "reachable"):
            entries.append(entry(.info, "manager.reachable", "manager is reachable again", new))
        default: break
        }
        return entries
    }

    private static func status(from old: NodeStatus, to node: Node) -> LogEntry? {
        if node.status.message == NodeStatus.leftMessage {
            return old.message == NodeStatus.leftMessage ? nil : entry(.info, "node.left", "node left the swarm", node)
        }
        guard old.state != node.status.state else { return nil }
        let reason = node.status.message.map { ["reason": $0] } ?? [:]
        return switch node.status.state {
        case "ready": entry(.info, "node.ready", "node is ready", node, ["previous": old.state])
        case "down": entry(.warning, "node.down", "node is down", node, reason)
        default: entry(.warning, "node.unresponsive", "node is not responding", node, reason)
        }
    }

    private static func entry(
        _ level: LogEntry.Level, _ event: String, _ message: String, _ node: Node, _ extra: [String: String] = [:]
    ) -> LogEntry {
        var fields = extra
        (fields["node.id"], fields["node.name"]) = (node.id, node.description.hostname)
        (fields["node.role"], fields["node.address"]) = (node.spec.role, node.status.addr)
        return LogEntry(level, event: event, message, fields)
    }
}
