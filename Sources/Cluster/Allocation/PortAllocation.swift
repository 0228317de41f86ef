import Store
import SwarmModel

/// Numbers a service's published ports. It reads only the services with numbers near those that it considers.
enum PortAllocation {
    private struct Target: Hashable {
        var port: UInt32?
        var transport: String

        init(_ config: PortConfig) { (port, transport) = (config.targetPort, config.effectiveProtocol) }
    }

    /// The requested ports with a number for each dynamic one. A number that the service already has is kept.
    static func ports(of service: Service, in store: ObjectStore, skipping reserved: Set<UInt32>) -> [PortConfig] {
        var ports = (service.spec.endpointSpec?.ports ?? []).map { requested in
            var port = requested
            port.proto = requested.effectiveProtocol
            port.publishMode = requested.isHostMode ? "host" : "ingress"
            return port
        }
        let dynamic = ports.indices.filter { ports[$0].isDynamic }
        guard !dynamic.isEmpty else { return ports }
        var taken = Set(ports.compactMap(\.publishedPort))
        func takePorts(near numbers: [UInt32]) {
            for other in store.services(nearPorts: numbers) where other.id != service.id {
                // The specification counts too: the other service's ports may not be allocated yet.
                for port in [other.endpoint.ports ?? [], other.spec.endpointSpec?.ports ?? []].joined() {
                    taken.insert(port.publishedPort ?? 0)
                }
            }
        }
        takePorts(near: (service.endpoint.ports ?? []).compactMap(\.publishedPort))
        var previous: [Target: [UInt32]] = [:]
        for port in (service.endpoint.ports ?? []).reversed() {
            guard let number = port.publishedPort, PortConfig.dynamicRange.contains(number), !taken.contains(number)
            else { continue }
            previous[Target(port), default: []].append(number)
        }
        for index in dynamic {
            let number = previous[Target(ports[index])]?.popLast()
            ports[index].publishedPort = number.flatMap { taken.insert($0).inserted ? $0 : nil }
        }
        guard dynamic.contains(where: { ports[$0].isDynamic }) else { return ports }
        takePorts(near: Array(PortConfig.dynamicRange))
        taken.formUnion(reserved)
        // A number that was freed comes last: outside proxies may still send to it.
        let freed: [UInt32] = store.freed.ports.filter { taken.insert($0).inserted }
        var free = (PortConfig.dynamicRange.filter { !taken.contains($0) } + freed)[...]
        for index in dynamic where ports[index].isDynamic { ports[index].publishedPort = free.popFirst() }
        return ports
    }
}
