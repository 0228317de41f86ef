import LoadBalancer
package import SwarmCore

/// The packets from one source that the allow list of one service has refused.
package struct Refusal: Sendable, Equatable, Codable {
    package static let maximumPorts = 8

    /// As a rule would name it, or an address.
    package var source: String
    package var destination: String
    /// The stack of the service that has the list; empty if it has none.
    package var stack: String
    package var packets: UInt64
    /// The first ``maximumPorts`` that were tried, such as `5432/tcp`.
    package var ports: [String]
    /// When the daemon last saw the count rise.
    package var lastSeen = Timestamp.zero
    /// True if it is the source's egress list that has refused them. The destination is then an address.
    package var isEgress: Bool?

    package init(source: String, destination: String, stack: String, packets: UInt64, ports: [String]) {
        (self.source, self.destination, self.stack) = (source, destination, stack)
        (self.packets, self.ports) = (packets, ports)
    }

    enum CodingKeys: String, CodingKey {
        case source = "Source", destination = "Destination", stack = "Stack", packets = "Packets", ports = "Ports"
        case lastSeen = "LastSeen", isEgress = "Egress"
    }
}

/// Sums refusals by pair, and keeps the pairs that were seen last.
package struct RefusalLedger: Sendable {
    package static let maximumPairs = 1000

    private var pairs: [[String]: Refusal] = [:]

    package init() {}

    /// Ordered by destination and source.
    package var refusals: [Refusal] {
        pairs.values.sorted { ($0.destination, $0.source) < ($1.destination, $1.source) }
    }

    package mutating func add(_ refusals: [Refusal]) {
        for refusal in refusals {
            let key = [refusal.source, refusal.destination]
            var sum = refusal
            if let known = pairs[key] {
                (sum.packets, sum.lastSeen) = (known.packets &+ refusal.packets, max(known.lastSeen, refusal.lastSeen))
                let ports = known.ports + refusal.ports.filter { !known.ports.contains($0) }
                sum.ports = Array(ports.prefix(Refusal.maximumPorts))
            }
            pairs[key] = sum
        }
        guard pairs.count > Self.maximumPairs else { return }
        let oldest = pairs.sorted { ($0.value.lastSeen, $0.value.packets) < ($1.value.lastSeen, $1.value.packets) }
        for (key, _) in oldest.dropLast(Self.maximumPairs) { pairs[key] = nil }
    }
}

/// Turns the kernel's counters of one network, which go by address, into new refusals by name.
package struct RefusalReader: Sendable {
    private static let maximumDeparted = 4096

    /// The counts at the last reading, by the words of their keys.
    private var counts: [[String]: UInt64] = [:]
    /// The first owner of each address that was given up since the last reading.
    private var departed: [IPv4Address: PolicyIdentity] = [:]

    package init() {}

    package mutating func remember(_ endpoints: [PolicyEndpoint]) {
        for endpoint in endpoints where departed.count < Self.maximumDeparted && departed[endpoint.id] == nil {
            departed[endpoint.id] = endpoint.identity
        }
    }

    /// `listing` is the output of all ``PolicyTables/refusalQueries``. Returns what was counted since the last call.
    package mutating func read(_ listing: String, _ tables: PolicyTables) -> [Refusal] {
        defer { departed = [:] }
        return increases(listing, in: AddressFilter.tableName).map { counted in
            var refusal: Refusal = counted
            let destination = identity(at: counted.destination, tables)
            refusal.source = identity(at: counted.source, tables)?.description ?? counted.source
            refusal.destination = destination?.description ?? counted.destination
            if case .service(_, let stack)? = destination { refusal.stack = stack }
            return refusal
        }
    }

    /// The same for egress lists, whose counters must be read before a container leaves.
    package mutating func read(_ listing: String, _ tables: EgressTables) -> [Refusal] {
        increases(listing, in: EgressTables.filterName).map { counted in
            var refusal: Refusal = counted
            let source: PolicyIdentity? = tables.identity(of: counted.source)
            (refusal.source, refusal.isEgress) = (source?.description ?? counted.source, true)
            if case .service(_, let stack)? = source { refusal.stack = stack }
            return refusal
        }
    }

    /// With the kernel's addresses in place of names.
    private mutating func increases(_ listing: String, in table: String) -> [Refusal] {
        var (current, refusals): ([[String]: UInt64], [Refusal]) = ([:], [])
        for words in RulesetListing(listing).elements(in: table) {
            let (key, number) = (RulesetListing.key(of: words), words.drop { $0 != "packets" }.dropFirst().first)
            guard key.count >= 2, let count = number.flatMap({ UInt64($0) }) else { continue }
            current[key] = count
            // A lower count belongs to an entry that expired and came back.
            let fresh = counts[key].map { $0 <= count ? count - $0 : count } ?? count
            guard fresh > 0 else { continue }
            refusals.append(
                Refusal(
                    source: key[0], destination: key[1], stack: "", packets: fresh,
                    ports: key.count == 4 ? ["\(key[3])/\(Self.transport(key[2]))"] : []))
        }
        counts = current
        return refusals
    }

    private func identity(at address: String, _ tables: PolicyTables) -> PolicyIdentity? {
        tables.endpoint(at: address)?.identity ?? tables.ipv4Address(of: address).flatMap { departed[$0] }
    }

    private static func transport(_ number: String) -> String {
        RulesetListing.transports.first { String($0.number) == number }?.rawValue ?? number
    }
}
