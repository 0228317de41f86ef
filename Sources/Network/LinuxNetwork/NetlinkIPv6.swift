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
    private static let family: UInt8 = UInt8(AF_INET6)
    private static let replace: Int32 = NLM_F_CREATE | NLM_F_REPLACE
    private static let (mainTable, localTable): (UInt8, UInt8) = (254, 255)

    let socket: NetlinkSocket

    init(_ socket: NetlinkSocket) { self.socket = socket }

    /// A structure of `length` bytes that starts with the family and `bytes`.
    private static func header(_ bytes: [UInt8], length: Int) -> NetlinkPayload {
        var payload: NetlinkPayload = NetlinkPayload()
        for byte in [family] + bytes + [UInt8](repeating: 0, count: length - 1 - bytes.count) { payload.append(byte) }
        return payload
    }

    /// A kernel without IPv6 answers with the other families.
    private func list(_ type: Int, headerLength: Int, _ name: String) throws(SwarmError) -> [ArraySlice<UInt8>] {
        try socket.dump(type, Self.header([], length: headerLength), "list IPv6 \(name)") {
            $0.count >= headerLength && $0[0] == Self.family
        }.map { $0[...] }
    }

    func addresses() throws(SwarmError) -> [Address] {
        try list(RTM_GETADDR, headerLength: 8, "addresses").compactMap { message in
            guard let address = message.dropFirst(8).attribute(IFA_ADDRESS).flatMap({ IPv6Address(bytes: $0) })
            else { return nil }
            return Address(
                index: Int32(bitPattern: message.hostInteger(at: 4)),
                subnet: IPv6Subnet(address, prefixLength: min(Int(message[1]), 128)),
                isOurs: Int32(message[2]) & IFA_F_NODAD != 0)
        }
    }

    /// The address is usable at once. A /128 is a virtual IP, which the kernel must not choose as a source.
    func setAddress(_ subnet: IPv6Subnet, _ index: Int32, isPresent: Bool) throws(SwarmError) {
        var payload: NetlinkPayload = Self.header([UInt8(subnet.prefixLength)], length: 4)
        payload.append(index)
        payload.put(IFA_ADDRESS, subnet.address.bytes)
        guard isPresent else {
            return try socket.request(
                RTM_DELADDR, payload, "remove address \(subnet)", ignoring: [NLE_NOADDR, NLE_OBJ_NOTFOUND])
        }
        let isVirtual: Bool = subnet.prefixLength == 128
        payload.put(IFA_FLAGS, UInt32(IFA_F_NODAD | (isVirtual ? IFA_F_NOPREFIXROUTE : 0)))
        // struct ifa_cacheinfo: no longer preferred, valid for ever.
        if isVirtual {
            payload.put(IFA_CACHEINFO, [0, 0, 0, 0, 255, 255, 255, 255, 0, 0, 0, 0, 0, 0, 0, 0] as [UInt8])
        }
        try socket.request(RTM_NEWADDR, flags: Self.replace, payload, "add address \(subnet)")
    }

    /// The routes of the main table, and the local routes that were added by hand.
    func routes() throws(SwarmError) -> [Route] {
        try list(RTM_GETROUTE, headerLength: 12, "routes").compactMap { message in
            let attributes: ArraySlice<UInt8> = message.dropFirst(12)
            let isStatic: Bool = message[5] == NetlinkPayload.routeProtocol
            let isCached: Bool = message.hostInteger(at: 8) & UInt32(RTM_F_CLONED) != 0
            guard !isCached, message[4] == Self.mainTable || message[4] == Self.localTable && isStatic else {
                return nil
            }
            let destination: IPv6Address? = attributes.attribute(RTA_DST.rawValue).flatMap { IPv6Address(bytes: $0) }
            return Route(
                destination: IPv6Subnet(destination ?? Self.anywhere.address, prefixLength: min(Int(message[1]), 128)),
                index: Int32(bitPattern: attributes.attribute(RTA_OIF.rawValue)?.hostInteger(at: 0) ?? 0),
                gateway: attributes.attribute(RTA_GATEWAY.rawValue).flatMap { IPv6Address(bytes: $0) },
                isLocal: message[7] == RouteType.local, isStatic: isStatic)
        }
    }

    /// Never replaces another route to the same destination.
    func setRoute(_ route: Route, isPresent: Bool, table: UInt8 = Self.mainTable) throws(SwarmError) {
        let (table, type) = route.isLocal ? (Self.localTable, RouteType.local) : (table, RouteType.unicast)
        var payload: NetlinkPayload = Self.header(
            [UInt8(route.destination.prefixLength), 0, 0, table, NetlinkPayload.routeProtocol, 0, type], length: 12)
        if route.destination.prefixLength > 0 { payload.put(Int(RTA_DST.rawValue), route.destination.address.bytes) }
        if let gateway = route.gateway { payload.put(Int(RTA_GATEWAY.rawValue), gateway.bytes) }
        payload.put(Int(RTA_OIF.rawValue), UInt32(route.index))
        try socket.request(
            isPresent ? RTM_NEWROUTE : RTM_DELROUTE, flags: isPresent ? NLM_F_CREATE : 0, payload,
            "\(isPresent ? "add" : "remove") route \(route.destination)",
            ignoring: isPresent ? [NLE_EXIST] : [NLE_OBJ_NOTFOUND])
    }

    /// The permanent entries, by link.
    func neighbours() throws(SwarmError) -> [Int32: [IPv6Address: MACAddress]] {
        var entries: [Int32: [IPv6Address: MACAddress]] = [:]
        for message in try list(RTM_GETNEIGH, headerLength: 12, "neighbours") {
            let attributes: ArraySlice<UInt8> = message.dropFirst(12)
            guard message.hostInteger(at: 8, length: 2) & UInt32(NUD_PERMANENT) != 0,
                let address = attributes.attribute(NDA_DST).flatMap({ IPv6Address(bytes: $0) }),
                let mac = attributes.attribute(NDA_LLADDR).flatMap({ MACAddress($0) })
            else { continue }
            entries[Int32(bitPattern: message.hostInteger(at: 4)), default: [:]][address] = mac
        }
        return entries
    }

    /// Nil removes the entry.
    func setNeighbour(_ address: IPv6Address, _ index: Int32, to mac: MACAddress?) throws(SwarmError) {
        var payload: NetlinkPayload = .neighbour(Self.family, index, mac == nil ? 0 : NUD_PERMANENT, 0)
        payload.put(Int(NDA_DST), address.bytes)
        guard let mac else {
            return try socket.request(
                RTM_DELNEIGH, payload, "remove neighbour \(address)", ignoring: [NLE_OBJ_NOTFOUND, NLE_NODEV])
        }
        payload.put(Int(NDA_LLADDR), mac.bytes)
        try socket.request(RTM_NEWNEIGH, flags: Self.replace, payload, "add neighbour \(address)")
    }
}
