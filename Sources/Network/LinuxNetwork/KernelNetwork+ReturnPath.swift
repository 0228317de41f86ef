import CNetlink
import Glibc
import Overlay
import SwarmCore

/// How a container with several interfaces answers whoever came in by a port of the node.
extension KernelNetwork {
    /// In a container's own namespace, whose programs may have tables, too: a number that nobody takes by habit.
    static let returnTable: UInt8 = 217

    func setReturnPath(_ id: String, _ path: ReturnPath?) throws(SwarmError) {
        guard observed.sandboxes[id] != nil else {
            throw SwarmError(.notFound, "container \(id) has no network namespace")
        }
        let namespace = namespacePath(of: id)
        let socket = try openInNetworkNamespace(namespace) { () throws(SwarmError) in try NetlinkSocket() }
        let table = UInt32(Self.returnTable)
        observed.sandboxes[id]?.returnPath = nil
        // A link that is new has none of their routes.
        if path?.ownRouting != nil { observed.sandboxes[id]?.replyTables = [] }
        try PortRules(socket: socket).set(for: path)
        // While the table is empty the main one is asked.
        try socket.setRule(Self.returnTable, from: path?.ownRouting == nil ? path?.address : nil)
        for route in try socket.routes() where route.table == table { try socket.setRoute(route, isPresent: false) }
        guard let path else { return }
        guard let own = try socket.addresses().first(where: { $0.subnet.address == path.address }) else {
            throw SwarmError(.notFound, "container \(id) has no interface with the address \(path.address)")
        }
        // Neighbours are answered as ever, not by the gateway.
        let neighbours = NetlinkSocket.Route(
            destination: own.subnet.canonical, table: table, type: RouteType.unicast, gateway: nil, index: own.index)
        try socket.setRoute(neighbours, isPresent: true)
        // Last: by this one the path is known again.
        var back = NetlinkSocket.Route.defaultRoute(path.gateway, own.index)
        back.table = table
        try socket.setRoute(back, isPresent: true)
        observed.sandboxes[id]?.returnPath = path
    }

    /// What `setReturnPath` has made, as a later swarmd finds it.
    static func returnPath(_ routes: [NetlinkSocket.Route], _ addresses: [NetlinkSocket.Address]) -> ReturnPath? {
        let back = routes.first { $0.table == UInt32(returnTable) && $0.destination.prefixLength == 0 }
        guard let back, let gateway = back.gateway, let own = addresses.first(where: { $0.index == back.index })
        else { return nil }
        return ReturnPath(address: own.subnet.address, gateway: gateway)
    }
}

extension NetlinkSocket {
    /// Has what leaves with that source address look into a table before the main one. The table's number is the rule's
    /// own, too (its priority), so that there is one at most; nil leaves none.
    func setRule(_ table: UInt8, from source: IPv4Address?) throws(SwarmError) {
        // ip rule del priority 217; ip rule add from ADDRESS table 217 priority 217
        let old = NetlinkRequest.rule(UInt32(table), table: table)
        try request(RTM_DELRULE, old, "remove routing rule \(table)", ignoring: [NLE_OBJ_NOTFOUND])
        guard let source else { return }
        let new = NetlinkRequest.rule(UInt32(table), from: source, table: table)
        try request(
            RTM_NEWRULE, flags: Int32(NLM_F_CREATE | NLM_F_EXCL), new, "add a routing rule for source \(source)")
    }
}
