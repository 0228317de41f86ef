import Orchestration
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension SwarmEvent {
    /// In Docker's words; nil for what has no events.
    init?(of change: StoreChange, at time: Timestamp) {
        guard let object = change.after ?? change.before else { return nil }
        let (type, name): (String, String)
        var labels: [String: String]?
        switch object {
        case .service(let service): (type, name, labels) = ("service", service.spec.name, service.spec.labels)
        case .node(let node): (type, name) = ("node", node.description.hostname ?? "")
        case .network(let network): (type, name, labels) = ("network", network.spec.name, network.spec.labels)
        case .secret(let secret): (type, name, labels) = ("secret", secret.spec.name, secret.spec.labels)
        case .config(let config): (type, name, labels) = ("config", config.spec.name, config.spec.labels)
        case .cluster, .task, .resource: return nil
        }
        var attributes = EventAttributes.changes(change.before, change.after)
        attributes["name"] = name
        self.init(
            type: type, action: change.before == nil ? "create" : change.after == nil ? "remove" : "update",
            actorID: object.id, attributes: attributes, scope: "swarm", time: time)
        stack = labels?[StackLabel.namespace]
    }
}

/// What the event of an update says has changed: `image.old` and `image.new`, as Docker's managers tell it.
enum EventAttributes {
    static func changes(_ before: StoreObject?, _ after: StoreObject?) -> [String: String] {
        switch (before, after) {
        case (.service(let old), .service(let new)): changes(old, new)
        case (.node(let old), .node(let new)): changes(old, new)
        default: [:]
        }
    }

    private static func changes(_ old: Service, _ new: Service) -> [String: String] {
        var attributes: [String: String] = [:]
        func image(_ service: Service) -> String? { service.spec.taskTemplate.containerSpec?.image }
        note("image", image(old), image(new), in: &attributes)
        if let before = old.spec.mode.replicated, let after = new.spec.mode.replicated {
            note("replicas", before.replicas.map(String.init), after.replicas.map(String.init), in: &attributes)
        }
        attributes.merge(new.scalingDecision(since: old)?.attributes ?? [:]) { $1 }
        note("updatestate", old.updateStatus?.state, new.updateStatus?.state, in: &attributes)
        return attributes
    }

    private static func changes(_ old: Node, _ new: Node) -> [String: String] {
        var attributes: [String: String] = [:]
        note("availability", old.spec.availability, new.spec.availability, in: &attributes)
        note("role", old.spec.role, new.spec.role, in: &attributes)
        note("state", old.status.state, new.status.state, in: &attributes)
        func pressure(_ node: Node) -> String {
            node.description.pressures.isEmpty ? "none" : node.description.pressureNames
        }
        note("pressure", pressure(old), pressure(new), in: &attributes)
        if attributes["pressure.new"] != nil, !new.description.pressures.isEmpty {
            attributes["pressure.details"] = new.description.pressureDetails
        }
        // Who becomes a manager, or is one no more, has another role: that says it all.
        if let before = old.managerStatus, let after = new.managerStatus {
            note("leader", String(before.leader ?? false), String(after.leader ?? false), in: &attributes)
            note("reachability", before.reachability, after.reachability, in: &attributes)
        }
        return attributes
    }

    /// Nothing is said of what ended without a successor: the next state will be told.
    private static func note(_ name: String, _ old: String?, _ new: String?, in attributes: inout [String: String]) {
        guard let new, new != old else { return }
        attributes[name + ".new"] = new
        attributes[name + ".old"] = old
    }
}
