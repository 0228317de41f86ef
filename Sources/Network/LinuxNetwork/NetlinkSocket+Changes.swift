import CNetlink
import Glibc
import SwarmCore

/// The changes we make, each one message.
extension NetlinkSocket {
    /// The other end of a veth pair, in another namespace.
    struct Peer {
        var name: String
        var mtu: Int
        var mac: MACAddress?
        var namespace: String
    }

    /// Creates a link of that kind, with the settings that `data` adds.
    func createLink(
        _ link: NetlinkRequest, kind: String, flags: Int32 = NLM_F_EXCL, _ action: @autoclosure () -> String,
        data: ((NetlinkRequest) -> Void)? = nil
    ) throws(SwarmError) {
        link.nest(IFLA_LINKINFO) { info in
            info.put(IFLA_INFO_KIND, kind)
            if let data { info.nest(IFLA_INFO_DATA, data) }
        }
        try request(RTM_NEWLINK, flags: NLM_F_CREATE | flags, link, action())
    }

    func createBridge(_ name: String, mac: MACAddress, mtu: Int) throws(SwarmError) {
        let link = NetlinkRequest.link(isUp: true).put(IFLA_IFNAME, name).put(IFLA_ADDRESS, mac.bytes)
        // Without NLM_F_EXCL: an existing bridge takes over the MTU and address.
        try createLink(link.put(IFLA_MTU, UInt32(mtu)), kind: "bridge", flags: 0, "create bridge \(name)")
    }

    /// Makes a veth pair; this end is up, the other must be raised by its own namespace.
    /// - Throws: `.conflict` when the name is taken, as it is while an old link dies.
    func createPair(
        _ name: String, mtu: Int, mac: MACAddress? = nil, master: Int32? = nil, peer: Peer,
        indexes: (own: Int32, peer: Int32) = (0, 0)
    ) throws(SwarmError) {
        // The kernel takes the peer's index only together with this end's.
        let link = NetlinkRequest.link(indexes.own, isUp: true).put(IFLA_IFNAME, name).put(IFLA_MTU, UInt32(mtu))
            .put(IFLA_ADDRESS, mac?.bytes).put(IFLA_MASTER, master)
        var header = ifinfomsg()
        header.ifi_index = indexes.peer
        try createLink(link, kind: "veth", "create link \(name)") { data in
            data.nest(VETH_INFO_PEER) {
                $0.append(header).put(IFLA_IFNAME, peer.name).put(IFLA_MTU, UInt32(peer.mtu))
                    .put(IFLA_ADDRESS, peer.mac?.bytes).put(namespace: peer.namespace)
            }
        }
    }

    /// - Parameter isHairpin: lets a bridge port send frames back where they came from; nil for other links.
    func configureLink(_ index: Int32, alias: String, isHairpin: Bool?) throws(SwarmError) {
        let link = NetlinkRequest.link(index).put(IFLA_IFALIAS, Array(alias.utf8))
        if let isHairpin { link.putPortSetting(IFLA_BRPORT_MODE, isHairpin) }
        try request(RTM_NEWLINK, link, "configure link \(alias)")
    }

    /// A bridge that learned from this port would send frames for a local container away, once a late frame of the
    /// task that had its address before came in.
    func stopLearning(_ index: Int32, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_NEWLINK, .link(index).putPortSetting(IFLA_BRPORT_LEARNING, false), action())
    }

    /// Nothing passes a closed port, and the bridge forgets who was behind it. Removing a link takes a hundred times as
    /// long. Said to the bridge alone: a change of the link itself would open the port again.
    func closePort(_ index: Int32) throws(SwarmError) {
        let port = NetlinkRequest.link(index, family: AF_BRIDGE).nest(IFLA_PROTINFO) {
            $0.put(IFLA_BRPORT_STATE, UInt8(BR_STATE_DISABLED)).put(IFLA_BRPORT_FLUSH, [])
        }
        try request(RTM_SETLINK, port, "close bridge port \(index)", ignoring: [NLE_NODEV, NLE_OBJ_NOTFOUND])
    }

    func setUp(_ index: Int32, _ action: @autoclosure () -> String) throws(SwarmError) {
        try request(RTM_NEWLINK, .link(index, isUp: true), action())
    }

    func setMaster(_ index: Int32, _ master: Int32) throws(SwarmError) {
        try request(RTM_NEWLINK, .link(index).put(IFLA_MASTER, master), "add link \(index) to its bridge")
    }

    /// Removing what is gone succeeds.
    func deleteLink(_ name: String) throws(SwarmError) {
        try request(
            RTM_DELLINK, .link().put(IFLA_IFNAME, name), "remove link \(name)", ignoring: [NLE_NODEV, NLE_OBJ_NOTFOUND])
    }

    func setAddress(_ subnet: IPv4Subnet, _ index: Int32, isPresent: Bool) throws(SwarmError) {
        let payload = NetlinkRequest.address(AF_INET, prefixLength: subnet.prefixLength, index)
            .put(IFA_LOCAL, subnet.address.bytes).put(IFA_ADDRESS, subnet.address.bytes)
        if isPresent {
            if subnet.prefixLength < 31 { payload.put(IFA_BROADCAST, subnet.broadcast.bytes) }
            try request(RTM_NEWADDR, flags: Int32(NLM_F_CREATE | NLM_F_REPLACE), payload, "add address \(subnet)")
        } else {
            try request(RTM_DELADDR, payload, "remove address \(subnet)", ignoring: [NLE_NOADDR])
        }
    }

    func setRoute(_ route: Route, isPresent: Bool, replaces: Bool = true) throws(SwarmError) {
        let isLocal = route.type == RouteType.local
        // Scopes: host for local addresses, universe behind a gateway, link for neighbours.
        let scope: UInt8 = isLocal ? 254 : (route.gateway == nil ? 253 : 0)
        let payload = NetlinkRequest.route(
            AF_INET, to: route.destination.address.bytes, prefixLength: route.destination.prefixLength,
            table: UInt8(truncatingIfNeeded: route.table), scope: isPresent ? scope : 255, type: route.type)
        payload.put(RTA_GATEWAY.rawValue, route.gateway?.bytes)
        if route.index > 0 { payload.put(RTA_OIF.rawValue, route.index) }
        if route.metric > 0 { payload.put(RTA_PRIORITY.rawValue, route.metric) }
        let words = route.destination.description
        if isPresent {
            let flags = Int32(NLM_F_CREATE | (replaces ? NLM_F_REPLACE : NLM_F_EXCL))
            try request(RTM_NEWROUTE, flags: flags, payload, "add route \(words)")
        } else {
            try request(RTM_DELROUTE, payload, "remove route \(words)", ignoring: [NLE_OBJ_NOTFOUND])
        }
    }
}

extension NetlinkRequest {
    @discardableResult fileprivate func putPortSetting(_ type: Int, _ isOn: Bool) -> Self {
        nest(IFLA_LINKINFO) {
            $0.put(IFLA_INFO_SLAVE_KIND, "bridge").nest(IFLA_INFO_SLAVE_DATA) { $0.put(type, [isOn ? 1 : 0]) }
        }
    }
}

extension NetlinkSocket.Route {
    /// Makes the address the host's own without listing it on a link. The metric marks the route as swarmd's.
    static func hostGateway(_ address: IPv4Address) -> Self {
        .init(
            destination: IPv4Subnet(address, prefixLength: 32), table: 255, type: RouteType.local, gateway: nil,
            index: 1, metric: 217)
    }

    /// - Parameter index: the link, or 0 to let the kernel find it by the gateway.
    static func defaultRoute(_ gateway: IPv4Address, _ index: Int32) -> Self {
        .init(
            destination: IPv4Subnet(IPv4Address(0), prefixLength: 0), table: 254, type: RouteType.unicast,
            gateway: gateway, index: index)
    }
}
