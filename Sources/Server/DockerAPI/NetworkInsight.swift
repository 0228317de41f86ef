import Store
import SwarmCore
import SwarmModel

/// Who takes part in one of the swarm's networks, for `docker network inspect`, and what is balanced there, for
/// `--verbose`.
struct NetworkInsight {
    let network: Network
    /// A network may be shared between stacks, and only the caller's tasks are its members here.
    let visible: Visibility
    /// This node's tasks, whose addresses managers do not know where nodes give them.
    var own: [SwarmTask] = []

    private var store: ObjectStore { visible.store }

    private struct Member {
        var task: SwarmTask
        var address: IPv4Subnet
    }

    /// Running tasks with their addresses on it, by name.
    private var members: [Member] {
        store.tasks(onNetwork: network.id).compactMap { task in
            let known = own.first { $0.id == task.id } ?? task
            guard task.status.state == .running, task.status.containerStatus?.containerID != nil,
                visible.includes(task),
                let address = known.networksAttachments?.first(where: { $0.network.id == network.id })?
                    .addresses?.first
            else { return nil }
            return Member(task: task, address: address)
        }
    }

    /// Containers by identifier and, as Docker has it, this node's balancer, which has the gateway's address here.
    var containers: JSONValue {
        var result = JSONValue(
            members.map { member in
                let id = member.task.status.containerStatus?.containerID ?? ""
                return (id, endpoint(member.task.containerName, id, member.address))
            })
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

    /// The nodes that are in it: all that are up for the ingress network, else those with tasks there.
    var peers: [JSONValue] {
        guard network.spec.isOverlay else { return [] }
        let taking = Set(members.compactMap(\.task.nodeID))
        return store.nodes.sorted.compactMap { node in
            guard network.spec.ingress == true ? node.status.state == "ready" : taking.contains(node.id) else {
                return nil
            }
            let address: String = node.status.addr.flatMap { DockerForm.isAddress($0) ? $0 : nil } ?? ""
            return ["Name": .string(String(node.id.prefix(12))), "IP": .string(address)]
        }
    }

    /// Each service's virtual address, ports of the routing mesh, and the tasks behind them; nil when there are none.
    var services: JSONValue? {
        var result: [String: JSONValue] = [:]
        let running = Dictionary(grouping: members) { $0.task.serviceID ?? "" }
        for (id, members) in running {
            guard let service = store.services[id] else { continue }
            let virtual = service.endpoint.virtualIPs?.first { $0.networkID == network.id }?.addr
            let ports = network.spec.ingress == true ? service.endpoint.ports ?? [] : []
            result[service.spec.name] = [
                "VIP": .string(virtual?.address.description ?? ""),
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
        let host = member.task.nodeID.flatMap { store.nodes[$0]?.status.addr } ?? ""
        return [
            "Name": .string(member.task.containerName),
            "EndpointID": .string(member.task.status.containerStatus?.containerID ?? ""),
            "EndpointIP": .string(member.address.address.description), "Info": ["Host IP": .string(host)],
        ]
    }
}
