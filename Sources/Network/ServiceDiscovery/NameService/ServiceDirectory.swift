package import SwarmCore

/// Every name of every network this node has part in; swapped whole.
package struct ServiceDirectory: Sendable, Equatable {
    /// The key of the zone with the services of peered swarms. It belongs to no network.
    package static let importsZone = "imports"

    /// By network id.
    package var networks: [String: NetworkZone]
    package init(networks: [String: NetworkZone] = [:]) { self.networks = networks }
}

/// The DNS records of one network. ``DirectoryIndex`` makes them searchable.
package struct NetworkZone: Sendable, Equatable {
    package let id: String
    package let name: String
    package let isInternal: Bool
    /// Nil on an IPv4-only network.
    package let ipv6: IPv6Mapping?
    package var services: KeyedList<ServiceRecord>
    package let containers: [ContainerRecord]

    package init(
        id: String, name: String, isInternal: Bool = false, ipv6: IPv6Mapping? = nil, services: [ServiceRecord] = [],
        containers: [ContainerRecord] = []
    ) {
        (self.id, self.name, self.isInternal, self.ipv6) = (id, name, isInternal, ipv6)
        (self.services, self.containers) = (KeyedList(services), containers)
    }
}

/// A service on one network.
package struct ServiceRecord: Sendable, Equatable, Identifiable, Codable {
    package let id: String
    package var name: String
    package var aliases: [String]
    /// Nil in DNS round robin mode.
    package var virtualIP: IPv4Address?
    /// Running and healthy tasks only.
    package var endpoints: KeyedList<EndpointRecord>
    package var stack: String?
    package var ports: [PortRecord] = []
    /// The virtual IP has no IPv6 form, also on a dual-stack network.
    package var isIPv4Only = false
    /// The addresses of `replicas.NAME`; nil if the service has no such name.
    package var replicas: [IPv4Address]?
    /// They are not forwarded while their slot has no task.
    package var slotHostnames: [String]?
    /// The tasks that have yet to listen where others do. A name without a virtual IP leaves them out.
    package var waiting: [IPv4Address]?
    /// Nil if there are none.
    private var storedFallbacks: KeyedList<EndpointRecord>?

    /// The tasks that do not serve. They have only their own names, and only where no serving task has the same.
    package var fallbacks: KeyedList<EndpointRecord> {
        get { storedFallbacks ?? [] }
        set { storedFallbacks = newValue.isEmpty ? nil : newValue }
    }

    private enum CodingKeys: String, CodingKey {
        case id, name, aliases, virtualIP, endpoints, stack, ports, isIPv4Only, replicas, slotHostnames, waiting
        case storedFallbacks = "fallbacks"
    }

    package func withoutWaiting(_ addresses: [IPv4Address]) -> [IPv4Address] {
        guard let left = waiting.map(Set.init) else { return addresses }
        return addresses.filter { !left.contains($0) }
    }

    /// `id` defaults to the name.
    package init(
        id: String? = nil, name: String, aliases: [String] = [], virtualIP: IPv4Address? = nil,
        endpoints: [EndpointRecord] = []
    ) {
        self.id = id ?? name
        (self.name, self.aliases, self.virtualIP, self.endpoints) = (name, aliases, virtualIP, KeyedList(endpoints))
    }
}

/// A port on which a service's tasks listen.
package struct PortRecord: Sendable, Hashable, Codable {
    package var name: String?
    /// `tcp`, `udp` or `sctp`.
    package var transport: String
    package var number: UInt16

    package init(name: String? = nil, transport: String, number: UInt16) {
        (self.name, self.transport, self.number) = (name, transport, number)
    }
}

/// A task of a service.
package struct EndpointRecord: Sendable, Hashable, Codable, Identifiable {
    /// While an address changes hands, two tasks may have it.
    package struct ID: Sendable, Hashable, Comparable {
        let address: IPv4Address
        let name: String

        package static func < (left: ID, right: ID) -> Bool { (left.address, left.name) < (right.address, right.name) }
    }

    package var id: ID { ID(address: address, name: containerName) }
    package var address: IPv4Address
    /// `web.1`
    package var taskName: String
    /// `web.1.<task id>`
    package var containerName: String
    package var containerID: String
    /// Host name and aliases of this one task.
    package var aliases: [String]
    /// Nil if the task serves. Among ``ServiceRecord/fallbacks`` with the same name, the lowest rank answers.
    package var fallbackRank: Int?
    /// The ports to which the edge connects in the task's version.
    package var edgePorts: [UInt16]?

    package init(
        address: IPv4Address, taskName: String, containerName: String, containerID: String, aliases: [String] = [],
        fallbackRank: Int? = nil
    ) {
        (self.address, self.taskName, self.containerName) = (address, taskName, containerName)
        (self.containerID, self.aliases, self.fallbackRank) = (containerID, aliases, fallbackRank)
    }
}

/// A container that is no task.
package struct ContainerRecord: Sendable, Hashable, Codable {
    package var address: IPv4Address
    /// The first is its name, the others are aliases.
    package var names: [String]

    package init(address: IPv4Address, names: [String]) { (self.address, self.names) = (address, names) }
}
