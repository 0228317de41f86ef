import Dashboard
import LoadBalancer
import Overlay
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Finds this daemon's ports in its settings, and refuses services that would publish one.
struct OwnHostPorts: Sendable {
    /// Those that every node of a swarm has. Empty outside a swarm.
    private var swarm: DaemonPorts = DaemonPorts()
    private(set) var all: DaemonPorts

    /// `record` is nil outside a swarm.
    init(_ configuration: DaemonConfiguration, _ record: NodeRecord?) {
        if let record {
            let control: UInt16 = (try? HostAndPort.port(of: record.listenAddress)) ?? HostAndPort.clusterPort
            let host: String = HostAndPort.host(of: record.listenAddress)
            swarm.add(Self.key(host, Int(control)), for: "cluster management (--listen-addr)")
            swarm.add(Self.key(host, Int(configuration.peerPort)), for: "peering (--peer-port)")
            swarm.add(.init(transport: .udp, port: record.dataPathPort), for: "overlay traffic (--data-path-port)")
            for transport in [TransportProtocol.tcp, .udp] {
                swarm.add(.init(transport: transport, port: configuration.gossipPort), for: "gossip (--gossip-port)")
            }
            for port in [configuration.wireGuard.port, configuration.wireGuard.port + 1] {
                swarm.add(.init(transport: .udp, port: port), for: "encrypted networks (--wireguard-port)")
            }
        }
        all = swarm
        for case .tcp(let host, let port) in (try? configuration.addresses()) ?? [] {
            all.add(Self.key(host, port), for: "the API (--host)")
        }
        if let text = configuration.metricsAddress, case .tcp(let host, let port)? = try? APIAddress("tcp://" + text) {
            all.add(Self.key(host, port), for: "metrics (--metrics-addr)")
        }
        if let address = configuration.dashboard.address {
            all.add(Self.key(address.host, address.port), for: "the dashboard (--dashboard-addr)")
        }
    }

    /// Refuses a request that gives a service one of these ports. Each node also guards its own, which may differ.
    @NodeLoop static func check(_ request: ControlRequest, on node: LocalNode) async throws(SwarmError) {
        let own: OwnHostPorts = OwnHostPorts(node.context.configuration, node.driver.session?.record)
        let (id, spec): (ObjectID?, ServiceSpec)
        switch request {
        case .createService(let new, _): (id, spec) = (nil, new)
        case .updateService(let service, _, let new, let options) where !options.rollback: (id, spec) = (service, new)
        default: return
        }
        guard own.refusal(of: spec.endpointSpec?.ports ?? [], stored: []) != nil else { return }
        let store: ObjectStore = try await node.driver.read()
        let stored: [PortConfig] = id.flatMap { store.services[$0]?.spec.endpointSpec?.ports } ?? []
        guard let refusal = own.refusal(of: spec.endpointSpec?.ports ?? [], stored: stored) else { return }
        throw SwarmError(.invalidArgument, refusal)
    }

    /// A conflict that the service already has does not block its updates.
    func refusal(of ports: [PortConfig], stored: [PortConfig]) -> String? {
        let known: [String] = stored.compactMap(refusal)
        return ports.compactMap(refusal).first { !known.contains($0) }
    }

    private func refusal(of port: PortConfig) -> String? {
        guard let number = port.publishedPort.flatMap(UInt16.init(exactly:)), number != 0,
            let transport = TransportProtocol(rawValue: port.effectiveProtocol)
        else { return nil }
        // The tasks of a host-mode port may never run on this node.
        return (port.isHostMode ? swarm : all).refusal(of: .init(transport: transport, port: number))
    }

    /// A host name counts as all addresses.
    private static func key(_ host: String, _ port: Int) -> PublishedPort.Key {
        var key: PublishedPort.Key = PublishedPort.Key(transport: .tcp, port: UInt16(clamping: port))
        if let address = IPv4Address(host), address.value != 0 { key.address = address }
        if let address = IPv6Address(host), address.high | address.low != 0 { key.ipv6Address = address }
        return key
    }
}
