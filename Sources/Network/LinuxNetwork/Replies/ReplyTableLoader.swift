import CNetlink
import Glibc
import Logging
import Overlay
import SwarmCore

/// Keeps the ``ReplyTable``s and their routes in the containers that need them.
struct ReplyTableLoader {
    private static let localTable: UInt8 = 255

    let runDirectory: String
    let logger: Logger

    /// Follows every plan, and returns what was done. A failure stops no container, and is retried by the next repair.
    @discardableResult func apply(_ desired: DesiredNetworking, _ observed: inout ObservedNetworking) -> [String] {
        var done: [String] = []
        for id in desired.sandboxes.keys {
            guard let found = observed.sandboxes[id] else { continue }
            let wanted: [ReplyTable] = ReplyTable.all(for: found, ipv6: observed.ipv6.sandboxes[id])
            guard wanted != found.replyTables else { continue }
            observed.sandboxes[id]?.replyTables = wanted
            do throws(SwarmError) {
                try load(wanted, in: "\(runDirectory)/netns/\(id)")
                done.append("loaded the rules for the replies of container \(id)")
            } catch {
                logger.warning(
                    "cannot load the rules for a container's replies; its published ports may not answer behind a VPN",
                    metadata: ["container.id": "\(id)", "error": "\(error)"])
            }
        }
        return done
    }

    private func load(_ tables: [ReplyTable], in namespace: String) throws(SwarmError) {
        let socket: NetlinkSocket = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
            try NetlinkSocket()
        }
        for table in tables {
            let link: Int32 = try socket.index(of: table.link)
            switch table.way {
            case .ipv4(_, let gateway):
                let route = NetlinkSocket.Route(
                    destination: IPv4Subnet(ReplyTable.placeholder, prefixLength: 32), table: UInt32(Self.localTable),
                    type: RouteType.unicast, gateway: gateway, index: link)
                try socket.setRoute(route, isPresent: true)
            case .ipv6(_, let gateway):
                let route = NetlinkIPv6.Route(
                    destination: IPv6Subnet(ReplyTable.ipv6Placeholder, prefixLength: 128), index: link,
                    gateway: gateway)
                try NetlinkIPv6(socket).setRoute(route, isPresent: true, table: Self.localTable)
            }
        }
        // A context of the pool would keep the namespace alive.
        try NFTablesContext(namespace: namespace).run(
            tables.isEmpty ? ReplyTable.removal : tables.map(\.definition).joined())
    }

    /// Whether a container still has its tables. Some clear the whole ruleset when they start.
    static func areLoaded(_ tables: [ReplyTable], in namespace: String) throws(SwarmError) -> Bool {
        let socket: NetlinkSocket = try openInNetworkNamespace(namespace) { () throws(SwarmError) in
            try NetlinkSocket(NETLINK_NETFILTER)
        }
        return try ForeignTables(socket: socket).tableNames().count { $0 == ReplyTable.name } >= tables.count
    }
}
