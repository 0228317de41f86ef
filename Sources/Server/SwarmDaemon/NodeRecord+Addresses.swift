import Overlay
import Reports
import SwarmCore

/// Where this node listens, where others reach it, and where its tunnels end.
extension NodeRecord {
    /// Takes what `swarm init` or `swarm join` names. What is left out stays; of a new node, tunnels then end where
    /// others reach it.
    mutating func take(
        listen: String, advertise: String, dataPath: String, on machine: MachineAddresses
    ) throws(SwarmError) {
        let listen = try HostAndPort.listenAddress(listen)
        try HostAndPort.requireIPv4(advertise, as: "advertise")
        try HostAndPort.requireIPv4(dataPath, as: "data path")
        func resolve(_ text: String, _ what: String) throws(SwarmError) -> String {
            guard let address = HostAndPort.resolve(text, interfaces: machine.interfaces), address.value != 0 else {
                throw SwarmError(
                    .invalidArgument,
                    "\(what) address must be a non-zero IP address or network interface (with optional port number)"
                )
            }
            guard machine.floating[address.description] == nil else {
                throw SwarmError(
                    .invalidArgument, "\(what) address \(address) is a floating address: use this node's own address")
            }
            return address.description
        }
        // A state directory that was restored on another machine brings addresses that are nobody's.
        func isGone(_ address: String, _ asked: AskedAddress?) -> Bool {
            asked?.interface != nil && !machine.has(HostAndPort.host(of: address))
        }
        let isMoved = isGone(advertiseAddress, askedAdvertise)
        if !advertise.isEmpty || advertiseAddress.isEmpty || isMoved {
            let advertise = advertise.isEmpty && isMoved ? machine.preferred : advertise
            let listenHost =
                HostAndPort.resolve(listen, interfaces: machine.interfaces)?.description ?? HostAndPort.host(of: listen)
            let listenPort = try HostAndPort.port(of: listen)
            let host = try resolve(advertise, "advertise")
            let port = try HostAndPort.port(of: advertise, default: listenPort)
            (listenAddress, askedListen) = ("\(listenHost):\(listenPort)", AskedAddress(listenHost, on: machine))
            (advertiseAddress, askedAdvertise) = ("\(host):\(port)", AskedAddress(host, on: machine))
        }
        if !dataPath.isEmpty {
            dataPathAddress = try resolve(dataPath, "data path")
        } else if dataPathAddress.isEmpty || isGone(dataPathAddress, askedDataPath) {
            // Also behind 1:1 NAT, where no link has it: other nodes can send only to this address.
            dataPathAddress = HostAndPort.host(of: advertiseAddress)
        } else {
            return
        }
        askedDataPath = AskedAddress(dataPathAddress, on: machine)
    }

    /// Sets the addresses to use on the machine as it is now: what was asked for, or what takes its place.
    /// - Returns: for how long the machine must be so before a running node follows it; nil when nothing changes.
    @discardableResult mutating func follow(_ machine: MachineAddresses) -> Duration? {
        let changes = [
            Self.update(&askedListen, &listenAddress, machine),
            Self.update(&askedAdvertise, &advertiseAddress, machine),
            Self.update(&askedDataPath, &dataPathAddress, machine),
        ]
        return changes.compactMap(\.self).max()
    }

    private static func update(
        _ asked: inout AskedAddress?, _ address: inout String, _ machine: MachineAddresses
    ) -> Duration? {
        guard var wanted = asked else { return nil }
        let inUse = HostAndPort.host(of: address)
        let host = wanted.choose(on: machine, inUse: inUse)
        asked = wanted
        guard host != inUse else { return nil }
        address = "\(host)\(address.dropFirst(inUse.count))"
        return host == wanted.host ? Duration.zero : AskedAddress.patience
    }

    /// The data-path address, and the public one for the peers that cannot reach it.
    var tunnelEnds: NodeKeys? {
        guard let address = IPv4Address(dataPathAddress) else { return nil }
        var ends = NodeKeys(address: address)
        let advertised: IPv4Address? = IPv4Address(HostAndPort.host(of: advertiseAddress))
        if !DataPath.isPublic(address), advertised.map(DataPath.isPublic) == true { ends.publicAddress = advertised }
        return ends
    }

    var hasPublicAddress: Bool { tunnelEnds.map { DataPath.isPublic($0.publicAddress ?? $0.address) } ?? false }

    /// Where tunnels to the peers end, as far as they said so.
    var peerDataPaths: [String: IPv4Address] {
        var addresses: [String: IPv4Address] = [:]
        for peer in peers { addresses[peer.nodeID] = peer.dataPathAddress.flatMap { IPv4Address($0) } }
        return addresses
    }
}

/// An address that this node was told to use. When the machine loses it, another of the same interface takes its place
/// until it is back: any other may be one that nobody reaches, or that nobody is to see this node's traffic at.
struct AskedAddress: Codable, Sendable, Equatable {
    /// Before another takes its place: an interface that is set up anew is without its addresses for less.
    static let patience: Duration = .seconds(5)

    /// Without a port.
    var host: String
    /// The interface that had it last; empty when that is not known. Nil when none had it when it was asked for: it is
    /// a router's, say, and that it is not here means nothing.
    var interface: String?

    init(_ host: String, on machine: MachineAddresses) {
        (self.host, interface) = (host, machine.interface(of: host))
    }

    /// What to use now; it stays as it is while the interface has no address.
    mutating func choose(on machine: MachineAddresses, inUse: String) -> String {
        guard let interface else { return host }
        let isBack = machine.interface(of: host) != nil
        let chosen = isBack ? host : machine.substitute(on: interface, inUse: inUse) ?? inUse
        self.interface = machine.interface(of: chosen) ?? interface
        return chosen
    }
}

/// The addresses of this machine at one moment.
struct MachineAddresses: Sendable {
    /// In the kernel's order, without 127.0.0.0/8 and without the swarm's own links. A routed machine may have the
    /// address that others reach it at on `lo`.
    let interfaces: [(name: String, address: IPv4Address)]
    /// Addresses whose label ends in `:float`, with their interface. They move between nodes, so `interfaces` leaves
    /// them out.
    let floating: [String: String]
    /// The one that the kernel uses towards other machines.
    let preferred: String

    init(_ all: [(name: String, address: IPv4Address)], ownPrefix: String?, preferred: String) {
        var interfaces: [(name: String, address: IPv4Address)] = []
        var floating: [String: String] = [:]
        for (label, address) in all where address.value >> 24 != 127 {
            if let ownPrefix, label.hasPrefix(ownPrefix) { continue }
            let name = HostAndPort.host(of: label)
            if label.hasSuffix(":float") {
                floating[address.description] = name
            } else {
                interfaces.append((name, address))
            }
        }
        (self.interfaces, self.floating, self.preferred) = (interfaces, floating, preferred)
    }

    /// `host`, or the machine's own address on the same interface if `host` is floating.
    func avoidingFloating(_ host: String) -> String {
        floating[host].map { substitute(on: $0) ?? preferred } ?? host
    }

    func interface(of host: String) -> String? { interfaces.first { $0.address.description == host }?.name }

    /// Whether the machine itself is meant: always by loopback, by `0.0.0.0`, and by names such as `localhost`.
    func has(_ host: String) -> Bool {
        guard let address = IPv4Address(host) else { return true }
        return address.value == 0 || address.value >> 24 == 127 || interface(of: host) != nil
    }

    /// What can take the place of an address of this interface, or of any when it is empty; rather the one in use than
    /// another.
    func substitute(on interface: String = "", inUse: String = "") -> String? {
        // An interface that was given no address may have a link-local one (RFC 3927).
        let candidates = interfaces.filter {
            (interface.isEmpty || $0.name == interface) && $0.address.value >> 16 != 169 << 8 | 254
        }
        .map { $0.address.description }
        return [inUse, preferred].first { candidates.contains($0) } ?? candidates.first
    }
}
