import CNetlink
import Glibc
import Overlay

/// The parts of the kernel's state that must be compared with the desired state again, because of its notifications.
struct SuspectedDamage: Equatable {
    /// The host's links, addresses, routes or forwarding settings.
    var hostLinks: Bool = false
    /// swarmd's own table on the host.
    var hostRules: Bool = false
    var hostIPv6Rules: Bool = false
    var mirrorRules = false
    /// Other programs' chains on the host.
    var firewall: Bool = false
    var networkLinks: Set<String> = []
    var networkRules: Set<String> = []

    var isEmpty: Bool { self == SuspectedDamage() }

    /// - Parameters:
    ///   - socket: the socket whose waiting messages are read.
    ///   - ownPort: the netlink port that swarmd uses for changes in the socket's namespace.
    ///   - isContainerLink: whether a container that should have it is attached by the link with that index.
    /// - Returns: whether another program has changed the host's nftables, be it only a set's elements.
    mutating func read(_ socket: EventSocket, ownPort: UInt32, isContainerLink: (Int32) -> Bool) -> Bool {
        let isHostFirewall = socket.subject == .rules && socket.networkID == nil
        var (isChanged, isMirror) = (false, false)
        var (isAffected, isOwnTable, isOwnIPv6Table): (Bool, Bool, Bool) = (false, false, false)
        let isComplete: Bool = socket.drain { message in
            switch (socket.subject, socket.networkID) {
            case (.links, _) where Self.isRoutineForIPv6(message): break
            case (.links, nil): isAffected = isAffected || message.header.nlmsg_pid != ownPort
            case (.links, _): isAffected = isAffected || Self.harmsNetwork(message, ownPort, isContainerLink)
            case (.rules, _):
                let kind: UInt32 = UInt32(message.header.nlmsg_type & 0xff)
                guard kind != NFT_MSG_NEWGEN.rawValue else { return }
                // Every other message names its table in the first attribute.
                let table = message.body.attributes(after: nfgenmsg.self).attribute(1)?.cString
                (isChanged, isMirror) = (true, isMirror || table == MirrorTable.name)
                if table == "swarmd" {
                    if message.body.first == UInt8(AF_INET6) { isOwnIPv6Table = true } else { isOwnTable = true }
                }
                // Block lists change their elements all the time, and no chain with them.
                let isElement: Bool = kind == NFT_MSG_NEWSETELEM.rawValue || kind == NFT_MSG_DELSETELEM.rawValue
                isAffected = isAffected || !isElement || socket.networkID != nil
            }
        }
        if isOwnTable || !isComplete, socket.subject == .rules, socket.networkID == nil { hostRules = true }
        if isOwnIPv6Table || !isComplete, socket.subject == .rules, socket.networkID == nil { hostIPv6Rules = true }
        if isMirror || !isComplete, isHostFirewall { mirrorRules = true }
        guard isAffected || !isComplete else { return isHostFirewall && isChanged }
        switch (socket.subject, socket.networkID) {
        case (.links, nil): hostLinks = true
        case (.rules, nil): firewall = true
        case (.links, let id?): networkLinks.insert(id)
        case (.rules, let id?): networkRules.insert(id)
        }
        return isHostFirewall
    }

    /// Each router advertisement renews addresses and routes, and each new link reports all its settings.
    private static func isRoutineForIPv6(_ message: NetlinkSocket.Message) -> Bool {
        guard message.body.first == UInt8(AF_INET6) else { return false }
        let type = message.header.nlmsg_type
        guard type == RTM_NEWNETCONF else { return type != RTM_DELADDR && type != RTM_DELROUTE }
        return message.body.dropFirst(4).attribute(NETCONFA_PROXY_NEIGH) != nil
    }

    /// Every container that starts or ends causes events here. They must not cause a comparison of the whole network.
    private static func harmsNetwork(
        _ message: NetlinkSocket.Message, _ ownPort: UInt32, _ isContainerLink: (Int32) -> Bool
    ) -> Bool {
        let body: ArraySlice<UInt8> = message.body
        switch Int(message.header.nlmsg_type) {
        case RTM_NEWLINK, RTM_DELLINK:
            guard let link = body.load(ifinfomsg.self) else { return false }
            // A new link reports all its flags as changed.
            let wentDown: Bool = link.ifi_change != .max && link.ifi_change & ~link.ifi_flags & UInt32(IFF_UP) != 0
            guard message.header.nlmsg_type == RTM_DELLINK || wentDown else { return false }
            let name: String = body.attributes(after: ifinfomsg.self).attribute(IFLA_IFNAME)?.cString ?? ""
            return [Names.bridge, Names.uplink, Names.tunnel, Names.publicTunnel].contains(name)
                || isContainerLink(link.ifi_index)
        case RTM_NEWNETCONF: return body.dropFirst(4).attribute(NETCONFA_FORWARDING)?.hostInteger(at: 0) == 0
        case RTM_NEWROUTE, RTM_DELROUTE, RTM_DELADDR: return message.header.nlmsg_pid != ownPort
        default: return false
        }
    }
}
