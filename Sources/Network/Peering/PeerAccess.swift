package import SwarmCore
package import SwarmModel

/// The service whose task opened a connection, as its own swarm reports it.
package struct PeerCaller: Sendable, Hashable, Codable {
    /// The full name, with the stack's prefix.
    package var service: String
    package var stack: String?

    package init(service: String, stack: String? = nil) { (self.service, self.stack) = (service, stack) }
}

/// Asks a gateway for a TCP connection to a task of a service.
package struct ConnectRequest: Sendable, Hashable, Codable {
    package var service: String
    package var port: UInt16
    /// Nil for a standalone container.
    package var caller: PeerCaller?

    package init(service: String, port: UInt16, caller: PeerCaller?) {
        (self.service, self.port, self.caller) = (service, port, caller)
    }
}

/// Decides who may connect to a service across a link.
package enum PeerAccess {
    private static let exportLabel: String = ServiceOptionTable.prefix + "export"

    package static func isExported(_ labels: [String: String]?, to peer: String) -> Bool {
        guard labels?[exportLabel] != nil else { return false }
        return ServiceOptions(labels: labels).export.contains { $0 == peer || $0 == PeerName.all }
    }

    /// `labels` are those of the requested service. The peer cannot tell a missing service from an unexported one.
    package static func check(
        _ request: ConnectRequest, from node: ObjectID, of peer: PeerDirectory.Peer, labels: [String: String]?
    ) throws(SwarmError) {
        guard peer.link.nodes.contains(node) else {
            throw SwarmError(.permissionDenied, "node \(node) is not a known member of its swarm")
        }
        guard isExported(labels, to: peer.name) else {
            throw SwarmError(.permissionDenied, "the service is not exported to the caller's swarm")
        }
        let stack: String? = labels?[StackLabel.namespace]
        guard allows(request, from: peer.name, list: labels?[AllowRule.label], stack: stack) else {
            throw SwarmError(.permissionDenied, "the service's allow.from does not list the caller for that port")
        }
    }

    /// Whether the `allow.from` of a service of `stack` admits the request. `peer` is nil for a local caller.
    ///
    /// A rule without a peer never matches a caller of another swarm, except `*`. An unreadable list admits nobody.
    package static func allows(_ request: ConnectRequest, from peer: String?, list: String?, stack: String?) -> Bool {
        guard let list else { return true }
        return ((try? AllowRule.list(list)) ?? []).contains { rule in
            if let ports = rule.ports, ports.transport != "tcp" || !ports.range.contains(request.port) { return false }
            guard rule.peer == peer || rule.peer == nil && rule.source == .anybody else { return false }
            return matches(rule.source, request.caller, ownStack: stack ?? "")
        }
    }

    private static func matches(_ source: AllowRule.Source, _ caller: PeerCaller?, ownStack: String) -> Bool {
        func includes(_ stack: AllowRule.Stack) -> Bool {
            guard let caller else { return false }
            switch stack {
            case .own: return caller.stack ?? "" == ownStack
            case .named(let name): return caller.stack == name
            case .unstacked: return caller.stack ?? "" == ""
            }
        }
        switch source {
        case .anybody: return true
        case .stack(let stack): return includes(stack)
        case .service(let name, let stack):
            return includes(stack) && [name, caller?.stack.map { "\($0)_\(name)" }].contains(caller?.service)
        }
    }
}
