import SwarmCore

/// Answers SRV queries (RFC 2782) for services.
///
/// `NAME` and `tasks.NAME` list all of the service's ports, and `_PORT._PROTOCOL.` before either selects one. The
/// targets stand for the addresses that an A query for the same name returns.
struct SRVResponder {
    /// The same for all targets. The weight is not 0, because HAProxy sends such a server no traffic.
    private static let priorityAndWeight: [UInt8] = [0, 0, 0, 1]
    private static let protocols = ["tcp", "udp", "sctp"]

    private struct Target {
        var name: Name
        var address: IPv4Address
        var ipv6: IPv6Address?
    }

    let lookup: NameLookup

    /// Nil if the name is not one of a service here.
    func response(to query: Message, limit: Int, using generator: inout some RandomNumberGenerator) -> [UInt8]? {
        let name = query.question.name.lowercased
        let selection = Self.portSelection(in: name)
        guard let match = lookup.find(selection?.service ?? name) else { return nil }
        var locations: [(target: Target, ports: [UInt16])] = []
        var hasPort = selection == nil
        for (service, listsTasks) in match.services {
            let ports = selection.map { Self.ports(of: service, $0.port, $0.transport) } ?? service.ports.map(\.number)
            guard !ports.isEmpty else { continue }
            hasPort = true
            let unique = Set(ports).sorted()
            locations += targets(of: service, listsTasks: listsTasks, in: match.zone).map { ($0, unique) }
        }
        if let selection, !hasPort {
            // An alias such as `example.com` must not hide the SRV records of that domain.
            let isInternalName = selection.service.isSingleLabel || match.services.contains(where: \.listsTasks)
            return isInternalName ? ServiceResolver.respond(query, .noSuchName) : nil
        }
        locations.shuffle(using: &generator)
        var writer = MessageWriter(responseTo: query, code: .noError, limit: limit)
        Self.write(locations, to: &writer)
        writer.finish()
        return writer.bytes
    }

    /// Address records that do not fit are left out without the TC bit (RFC 2181 §9).
    private static func write(_ locations: [(target: Target, ports: [UInt16])], to writer: inout MessageWriter) {
        let timeToLive = ServiceResolver.timeToLive
        var written: [(target: Target, nameOffset: Int)] = []
        for (target, ports) in locations {
            for port in ports {
                let data = priorityAndWeight + [UInt8(port >> 8), UInt8(port & 255)] + target.name.wire + [0]
                guard writer.answer(type: Question.srv, timeToLive: timeToLive, data: data) else { return }
                if port == ports.first { written.append((target, writer.bytes.count - target.name.wire.count - 1)) }
            }
        }
        for (target, offset) in written {
            writer.additional(ownerAt: offset, type: Question.a, timeToLive: timeToLive, data: target.address.bytes)
        }
        for (target, offset) in written {
            guard let address = target.ipv6 else { continue }
            writer.additional(ownerAt: offset, type: Question.aaaa, timeToLive: timeToLive, data: address.bytes)
        }
    }

    private func targets(of service: ServiceRecord, listsTasks: Bool, in zone: ZoneIndex) -> [Target] {
        if !listsTasks, let address = service.virtualIP {
            let ipv6 = service.isIPv4Only ? nil : zone.ipv6Address(for: address)
            return zone.qualified(service.name).map { [Target(name: $0, address: address, ipv6: ipv6)] } ?? []
        }
        return service.endpoints.compactMap { endpoint in
            zone.qualified(endpoint.containerName).map {
                Target(name: $0, address: endpoint.address, ipv6: zone.ipv6Address(for: endpoint.address))
            }
        }
    }

    /// A number needs no declared port: a service declares only the ports that it publishes.
    private static func ports(of service: ServiceRecord, _ label: String, _ transport: String) -> [UInt16] {
        let named = service.ports.filter { $0.transport == transport && $0.name?.lowercased() == label }
        guard named.isEmpty else { return named.map(\.number) }
        guard let number = UInt16(label), number != 0, String(number) == label else { return [] }
        return [number]
    }

    /// The parts of `_PORT._PROTOCOL.SERVICE`.
    private static func portSelection(in name: Name) -> (port: String, transport: String, service: Name)? {
        let labels = name.labels
        guard labels.count > 2, labels[..<2].allSatisfy({ $0.first == UInt8(ascii: "_") }) else { return nil }
        let transport = String(decoding: labels[1].dropFirst(), as: UTF8.self)
        guard protocols.contains(transport) else { return nil }
        let service = Name(uncheckedWire: Array(name.wire[labels[1].endIndex...]))
        return (String(decoding: labels[0].dropFirst(), as: UTF8.self), transport, service)
    }
}
