import CNetlink
import Glibc
import SwarmCore

/// Reads and changes the IPv6 addresses, routes and neighbours of one namespace. Removing what is gone succeeds.
struct NetlinkIPv6 {
    struct Address {
        var index: Int32
        var subnet: IPv6Subnet
        /// Added by swarmd, which alone skips duplicate address detection.
        var isOurs: Bool
    }

    struct Route: Equatable {
        var destination: IPv6Subnet
        var index: Int32
        var gateway: IPv6Address?
        /// Packets for the destination are delivered to this machine. Such a route is in the table `local`.
        var isLocal: Bool = false
        /// Not added by the kernel or a router.
        var isStatic: Bool = true
    }

    static let anywhere: IPv6Subnet = IPv6Subnet(IPv6Address(high: 0, low: 0), prefixLength: 0)
    static let loopback: IPv6Subnet = IPv6Subnet(IPv6Address(high: 0, low: 1), prefixLength: 128)
    private static let (mainTable, localTable): (UInt8, UInt8) = (254, 255)

    let socket: NetlinkSocket

    init(_ socket: NetlinkSocket) { self.socket = socket }

    func addresses() throws(SwarmError) -> [Address] {
        try socket.dump(RTM_GETADDR, .address(AF_INET6), "list IPv6 addresses") { message in
            // A kernel without IPv6 answers with the other families.
            guard let header = message.load(ifaddrmsg.self), header.ifa_family == AF_INET6,
                let bytes = message.attributes(after: ifaddrmsg.self).attribute(IFA_ADDRESS),
                let address = IPv6Address(bytes: bytes)
            else { return nil }
            return Address(
                index: Int32(bitPattern: header.ifa_index),
                subnet: IPv6Subnet(address, prefixLength: min(Int(header.ifa_prefixlen), 128)),
                isOurs: Int32(header.ifa_flags) & IFA_F_NODAD != 0)
        }
    }

    /// The address is usable at once. A /128 is a virtual IP, which the kernel must not choose as a source.
    func setAddress(_ subnet: IPv6Subnet, _ index: Int32, isPresent: Bool) throws(SwarmError) {
        let payload = NetlinkRequest.address(AF_INET6, prefixLength: subnet.prefixLength, index)
        payload.put(IFA_ADDRESS, subnet.address.bytes)
        guard isPresent else {
            return try socket.request(
                RTM_DELADDR, payload, "remove address \(subnet)", ignoring: [NLE_NOADDR, NLE_OBJ_NOTFOUND])
        }
        let isVirtual: Bool = subnet.prefixLength == 128
        payload.put(IFA_FLAGS, UInt32(IFA_F_NODAD | (isVirtual ? IFA_F_NOPREFIXROUTE : 0)))
        let deprecated = ifa_cacheinfo(ifa_prefered: 0, ifa_valid: .max, cstamp: 0, tstamp: 0)
        if isVirtual { payload.put(IFA_CACHEINFO, [UInt8](bytesOf: deprecated)) }
        try socket.request(RTM_NEWADDR, flags: NLM_F_CREATE | NLM_F_REPLACE, payload, "add address \(subnet)")
    }

    /// The routes of the main table, and the local routes that were added by hand.
    func routes() throws(SwarmError) -> [Route] {
        var all = rtmsg()
        all.rtm_family = UInt8(AF_INET6)
        return try socket.dump(RTM_GETROUTE, NetlinkRequest(all), "list IPv6 routes") { message in
            guard let header = message.load(rtmsg.self), header.rtm_family == AF_INET6 else { return nil }
            let isStatic = header.rtm_protocol == RTPROT_STATIC
            guard header.rtm_flags & UInt32(RTM_F_CLONED) == 0,
                header.rtm_table == Self.mainTable || header.rtm_table == Self.localTable && isStatic
            else { return nil }
            let attributes = message.attributes(after: rtmsg.self)
            let destination: IPv6Address? = attributes.attribute(RTA_DST.rawValue).flatMap { IPv6Address(bytes: $0) }
            let length = min(Int(header.rtm_dst_len), 128)
            return Route(
                destination: IPv6Subnet(destination ?? Self.anywhere.address, prefixLength: length),
                index: attributes.attribute(RTA_OIF.rawValue)?.load() ?? 0,
                gateway: attributes.attribute(RTA_GATEWAY.rawValue).flatMap { IPv6Address(bytes: $0) },
                isLocal: header.rtm_type == RouteType.local, isStatic: isStatic)
        }
    }

    /// Never replaces another route to the same destination.
    func setRoute(_ route: Route, isPresent: Bool, table: UInt8 = Self.mainTable) throws(SwarmError) {
        let (table, type) = route.isLocal ? (Self.localTable, RouteType.local) : (table, RouteType.unicast)
        let payload = NetlinkRequest.route(
            AF_INET6, to: route.destination.address.bytes, prefixLength: route.destination.prefixLength, table: table,
            type: type)
        payload.put(RTA_GATEWAY.rawValue, route.gateway?.bytes).put(RTA_OIF.rawValue, route.index)
        try socket.request(
            isPresent ? RTM_NEWROUTE : RTM_DELROUTE, flags: isPresent ? NLM_F_CREATE : 0, payload,
            "\(isPresent ? "add" : "remove") route \(route.destination)",
            ignoring: isPresent ? [NLE_EXIST] : [NLE_OBJ_NOTFOUND])
    }

    /// The permanent entries, by link.
    func neighbours() throws(SwarmError) -> [Int32: [IPv6Address: MACAddress]] {
        var entries: [Int32: [IPv6Address: MACAddress]] = [:]
        for (header, destination, mac) in try socket.neighbours(AF_INET6) where header.isPermanent {
            if let address = IPv6Address(bytes: destination) {
                entries[header.ndm_ifindex, default: [:]][address] = mac
            }
        }
        return entries
    }

    /// Nil removes the entry.
    func setNeighbour(_ address: IPv6Address, _ index: Int32, to mac: MACAddress?) throws(SwarmError) {
        try socket.setNeighbour(AF_INET6, address, address.bytes, index, to: mac)
    }
}
