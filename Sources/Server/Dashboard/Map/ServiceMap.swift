import Overlay
import Store
import SwarmCore
import SwarmModel

/// Which service talks to which, from the nodes' connections and refusals.
struct ServiceMap: Sendable {
    static let maximumEdges = 5000
    /// How long an edge stays after it was last seen.
    static let retention: Duration = .seconds(3600)
    private static let outside = "outside"
    /// A standalone container, or a service that the caller may not see.
    private static let other = "other"

    private struct Pair: Hashable {
        var from: String
        var to: String
    }

    private struct Edge {
        var ports: [String]
        var open: UInt64 = 0
        var recent: UInt64 = 0
        var packets: UInt64 = 0
        var lastSeen: Timestamp
    }

    private var edges: [Pair: Edge] = [:]
    private var refused: [Pair: Edge] = [:]
    private var silentNodes: [ObjectID] = []
    private(set) var time: Timestamp?

    mutating func record(_ answers: [ObjectID: NodeTraffic], in store: ObjectStore, at time: Timestamp) {
        func isRecent(_ seen: Timestamp) -> Bool { seen + Self.retention > time }
        func exists(_ end: String) -> Bool { end == Self.outside || end == Self.other || store.services.contains(end) }
        edges = edges.filter { isRecent($0.value.lastSeen) && exists($0.key.from) && exists($0.key.to) }
            .mapValues { Edge(ports: $0.ports, lastSeen: $0.lastSeen) }
        (refused, silentNodes, self.time) = ([:], store.nodesNotDown.filter { answers[$0] == nil }, time)
        let owners = Owners(store, withNames: answers.values.contains { !$0.refused.isEmpty })
        for (node, answer) in answers {
            for row in answer.connections {
                let pair = Pair(from: owners.service(at: row.from, on: node), to: owners.service(at: row.to, on: node))
                let edge = Edge(ports: row.ports, open: UInt64(row.open), recent: UInt64(row.recent), lastSeen: time)
                Self.add(edge, as: pair, to: &edges)
            }
            for row in answer.refused where isRecent(row.lastSeen) {
                let pair = Pair(from: owners.service(named: row.source), to: owners.service(named: row.destination))
                guard pair.to != Self.outside, pair.to != Self.other else { continue }
                Self.add(Edge(ports: row.ports, packets: row.packets, lastSeen: row.lastSeen), as: pair, to: &refused)
            }
        }
    }

    /// The answer of `GET /swarmd/connections`. It has only edges with a visible service at one end.
    func document(for stacks: VisibleStacks, in store: ObjectStore) -> JSONValue {
        func shown(_ end: String) -> String {
            end == Self.outside || stacks.containsService(end, in: store) ? end : Self.other
        }
        func list(_ all: [Pair: Edge], counts: (Edge, inout JSONValue) -> Void) -> [JSONValue] {
            var visible: [Pair: Edge] = [:]
            for (pair, edge) in all {
                let pair = Pair(from: shown(pair.from), to: shown(pair.to))
                if !Set([pair.from, pair.to]).isSubset(of: [Self.outside, Self.other]) {
                    Self.add(edge, as: pair, to: &visible)
                }
            }
            return visible.sorted { ($0.key.from, $0.key.to) < ($1.key.from, $1.key.to) }.map { pair, edge in
                var object: JSONValue = [:]
                object.add("From", pair.from)
                object.add("To", pair.to)
                object.add("Ports", edge.ports.sorted())
                counts(edge, &object)
                object.add("LastSeen", edge.lastSeen)
                return object
            }
        }
        let connections = list(edges) { edge, object in
            object.add("Open", edge.open)
            object.add("Recent", edge.recent)
        }
        var object: JSONValue = [:]
        object.add("Time", time)
        object.add("Edges", connections)
        object.add("Refused", list(refused) { edge, object in object.add("Packets", edge.packets) })
        object.add("SilentNodes", silentNodes)
        return object
    }

    private static func add(_ edge: Edge, as pair: Pair, to edges: inout [Pair: Edge]) {
        guard edges.count < maximumEdges || edges[pair] != nil else { return }
        var sum = edges[pair] ?? Edge(ports: [], lastSeen: edge.lastSeen)
        sum.ports.addPorts(edge.ports)
        sum.open &+= edge.open
        sum.recent &+= edge.recent
        sum.packets &+= edge.packets
        sum.lastSeen = max(sum.lastSeen, edge.lastSeen)
        edges[pair] = sum
    }

    /// The services behind containers, addresses and the names in allow lists.
    private struct Owners {
        private var containers: [[String]: ObjectID] = [:]
        private var addresses: [NodeTraffic.End: ObjectID] = [:]
        private var names: [String: ObjectID] = [:]

        init(_ store: ObjectStore, withNames: Bool) {
            store.services.forEach { service in
                if withNames {
                    names[PolicyIdentity(service: service.spec.name, stack: service.stack).description] = service.id
                }
                for virtualIP in service.endpoint.virtualIPs ?? [] {
                    guard let network = virtualIP.networkID, let address = virtualIP.addr?.address else { continue }
                    addresses[.address(address, network: network)] = service.id
                }
                store.forEachTask(ofService: service.id) { add($0, of: service.id) }
            }
        }

        private mutating func add(_ task: SwarmTask, of service: ObjectID) {
            if let node = task.nodeID, let container = task.status.containerStatus?.containerID {
                containers[[node, container]] = service
            }
            for attachment in task.networksAttachments ?? [] {
                for subnet in attachment.addresses ?? [] {
                    let end = NodeTraffic.End.address(subnet.address, network: attachment.network.id)
                    if !task.status.state.isTerminal || addresses[end] == nil { addresses[end] = service }
                }
            }
        }

        func service(at end: NodeTraffic.End, on node: ObjectID) -> String {
            switch end {
            case .outside: ServiceMap.outside
            case .container(let id): containers[[node, id]] ?? ServiceMap.other
            case .address: addresses[end] ?? ServiceMap.other
            }
        }

        func service(named name: String) -> String {
            names[name]
                ?? (IPv4Address(name) != nil || IPv6Address(name) != nil ? ServiceMap.outside : ServiceMap.other)
        }
    }
}
