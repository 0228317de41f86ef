import SwarmCore
import SwarmModel

/// Who takes part in one of the swarm's networks, for `docker network inspect`, and what is balanced there, for
/// `--verbose`.
struct NetworkInsight {
    /// A running task or a standalone container.
    struct Member {
        var name: String
        var containerID: String
        var address: IPv4Subnet
        var nodeID: ObjectID
        var nodeAddress: String
        var serviceID: ObjectID?
    }

    struct Balanced {
        var name: String
        var virtualIP: IPv4Address?
        var ports: [PortConfig]
    }

    let network: Network
    /// A network may be shared between stacks, and only the caller's tasks are its members here.
    var members: [Member] = []
    /// The members' services.
    var balanced: [ObjectID: Balanced] = [:]
    /// The addresses of the nodes that are in it.
    var nodes: [ObjectID: String] = [:]
    /// If set, only this node's members are listed as containers.
    var ownNode: ObjectID?

    /// Containers by identifier and, as Docker has it, this node's balancer, which has the gateway's address here.
    var containers: JSONValue {
        let listed = members.filter { ownNode == nil || $0.nodeID == ownNode }
        var result = JSONValue(listed.map { ($0.containerID, endpoint($0.name, $0.containerID, $0.address)) })
        let isIngress = network.spec.ingress == true
        guard network.spec.isOverlay, isIngress || !members.isEmpty, let subnet = network.subnet,
            let gateway = network.ipam?.configs?.first?.gateway.flatMap({ IPv4Address($0) })
        else { return result }
        let name = network.spec.name
        result[isIngress ? "ingress-sbox" : "lb-" + name] = endpoint(
            name + "-endpoint", network.id, IPv4Subnet(gateway, prefixLength: subnet.prefixLength))
        return result
    }

    private func endpoint(_ name: String, _ id: String, _ address: IPv4Subnet) -> JSONValue {
        [
            "Name": .string(name), "EndpointID": .string(id),
            "MacAddress": .string(MACAddress(derivedFrom: address.address).description),
            "IPv4Address": .string(address.description),
            "IPv6Address": .string(network.ipv6Mapping?.interfaceAddress(for: address.address).description ?? ""),
        ]
    }

    var peers: [JSONValue] {
        guard network.spec.isOverlay else { return [] }
        return nodes.sorted { $0.key < $1.key }.map { id, address in
            ["Name": .string(String(id.prefix(12))), "IP": .string(DockerForm.isAddress(address) ? address : "")]
        }
    }

    /// Each service's virtual address, ports of the routing mesh, and the tasks behind them; nil when there are none.
    var services: JSONValue? {
        var result: [String: JSONValue] = [:]
        for (id, members) in Dictionary(grouping: members, by: { $0.serviceID ?? "" }) {
            guard let service = balanced[id] else { continue }
            let ports = network.spec.ingress == true ? service.ports : []
            result[service.name] = [
                "VIP": .string(service.virtualIP?.description ?? ""),
                "Ports": .strings(
                    ports.filter { $0.publishMode != "host" }.map {
                        "Target: \($0.targetPort ?? 0), Publish: \($0.publishedPort ?? 0)"
                    }),
                "LocalLBIndex": 0,
                "Tasks": .array(members.map(task)),
            ]
        }
        return result.isEmpty ? nil : JSONValue(sorted: result)
    }

    private func task(_ member: Member) -> JSONValue {
        [
            "Name": .string(member.name), "EndpointID": .string(member.containerID),
            "EndpointIP": .string(member.address.address.description), "Info": ["Host IP": .string(member.nodeAddress)],
        ]
    }
}
