import Overlay
import Reports
package import SwarmCore
package import SwarmModel

/// The way from one node to another.
package struct NodePath: Sendable, Hashable {
    /// How many nodes each node probes, besides the managers.
    static let maximumTargets = 8

    package var source: ObjectID
    package var target: ObjectID

    package init(from source: ObjectID, to target: ObjectID) { (self.source, self.target) = (source, target) }

    var reversed: NodePath { NodePath(from: target, to: source) }

    /// All pairs of a small swarm. In a large one, every node probes the managers and a few others, and is probed by
    /// as many.
    package static func sample(of nodes: [ObjectID], managers: [ObjectID]) -> [NodePath] {
        guard nodes.count > 1 else { return [] }
        let count = min(maximumTargets, nodes.count - 1)
        return nodes.enumerated().flatMap { index, source in
            let others = (0..<count).map { nodes[(index + 1 + $0 * (nodes.count - 1) / count) % nodes.count] }
            return Set(others + managers).subtracting([source]).sorted().map { NodePath(from: source, to: $0) }
        }
    }
}

/// Where a node expects probes, as it reports itself.
package struct ProbeAddresses: Sendable, Equatable, Codable {
    /// The node's end of a network. For `doctor` that is ingress, which every node has.
    package struct Tunnel: Sendable, Equatable, Codable {
        package var address: IPv4Address
        package var port: UInt16
        package var vni: UInt32
        package var bridge: MACAddress
        /// The first of the node's two WireGuard ports, if the network is encrypted.
        package var wireGuardPort: UInt16?
        /// The same, if only public links are encrypted.
        package var publicPort: UInt16?

        package init(address: IPv4Address, port: UInt16, vni: UInt32, bridge: MACAddress) {
            (self.address, self.port, self.vni, self.bridge) = (address, port, vni, bridge)
        }

        /// The end as the node with this data-path address must send to it.
        package func reached(from source: IPv4Address) -> Tunnel {
            var tunnel: Tunnel = self
            if publicPort != nil, DataPath.isPublic(between: source, and: address) {
                (tunnel.port, tunnel.wireGuardPort) = (EncryptedTunnel.port, publicPort)
            } else {
                tunnel.publicPort = nil
            }
            return tunnel
        }

        /// What a firewall has to admit.
        var ports: String { wireGuardPort.map { "\($0)-\(Int($0) + 1)/udp" } ?? "\(port)/udp" }
    }

    package var node: ObjectID
    package var host: String
    package var controlPort: UInt16
    package var gossipPort: UInt16
    package var tunnel: Tunnel?

    package init(node: ObjectID, host: String, controlPort: UInt16, gossipPort: UInt16, tunnel: Tunnel?) {
        (self.node, self.host, self.controlPort, self.gossipPort) = (node, host, controlPort, gossipPort)
        self.tunnel = tunnel
    }
}

/// What a node found when it probed another one.
package struct ProbeResult: Sendable, Equatable, Codable {
    package var reachesControlPort = false
    package var reachesGossipOverUDP = false
    package var reachesGossipOverTCP = false
    /// The largest MTU of the node's overlays; nil if it sent no frames.
    package var overlayMTU: Int?
    /// The node's data-path address.
    package var source: IPv4Address?

    package init() {}

    /// `largestFrame` is the size of the largest packet that the target received through VXLAN.
    package func observation(to target: ProbeAddresses, _ node: Node, largestFrame: Int?) -> Observation {
        var observation = Observation(checks: [.paths])
        let name = node.description.hostname ?? node.id
        func blocked(_ traffic: String, _ host: String, _ port: String) -> Difference {
            Difference(
                .paths, id: traffic, "\(traffic) does not reach \(name) (\(host), \(port))",
                remedy: "allow \(port) between the nodes, in their own firewalls and in any between them")
        }
        // Workers open their connections themselves.
        if !reachesControlPort, node.spec.role == "manager" {
            observation.add(blocked("control traffic", target.host, "\(target.controlPort)/tcp"))
        }
        if !reachesGossipOverUDP {
            // The acknowledgement has to come back, so the fault may be in either direction.
            var difference = blocked("gossip over UDP", target.host, "\(target.gossipPort)/udp")
            difference.message = "gossip over UDP gets no reply from \(name) (\(target.host), \(target.gossipPort)/udp)"
            observation.add(difference)
        }
        if !reachesGossipOverTCP {
            observation.add(blocked("gossip over TCP", target.host, "\(target.gossipPort)/tcp"))
        }
        guard let mtu = overlayMTU, let end = target.tunnel else { return observation }
        let tunnel: ProbeAddresses.Tunnel = source.map(end.reached) ?? end
        let traffic = tunnel.wireGuardPort == nil ? "VXLAN traffic" : "WireGuard traffic"
        var lost = blocked(traffic, tunnel.address.description, tunnel.ports)
        if let largestFrame {
            observation.checks.insert(.mtu)
            guard largestFrame < mtu else { return observation }
            // It keeps the identifier: a round in which all frames were lost must not clear this fault.
            lost.check = .mtu
            lost.message =
                "overlay packets of \(mtu) bytes do not reach \(name); the largest that arrived had \(largestFrame)"
            let overhead = tunnel.wireGuardPort == nil ? ProbeFrame.overhead : EncryptedTunnel.overhead
            let (needed, carried) = (mtu + overhead, largestFrame + overhead)
            lost.remedy =
                "make the path carry \(needed) bytes, or set the MTU of the data-path interface to \(carried) on "
                + "every node"
        }
        observation.add(lost)
        return observation
    }
}
