/// What a node's firewall does to ports, whether they are published yet or not.
package struct FirewallSummary: Sendable, Equatable, LosslessStringConvertible {
    /// The ports that one firewall restricts in one way.
    package struct Restriction: Sendable, Hashable {
        package enum Extent: String, Sendable {
            /// No public IPv4 client gets in.
            case all
            /// Only listed clients get in.
            case most
            /// IPv4 clients get in, but IPv6 clients do not.
            case ipv6
            /// Listed clients, or private ones, stay out.
            case few
            /// A rule for the port has a condition that cannot be evaluated.
            case unsure
        }

        /// Such as `ufw`.
        package var firewall: String
        package var extent: Extent
        /// What opens a port, with `PORT` and `PROTOCOL` as placeholders.
        package var remedy: String
        package var ports: [RulePorts] = []

        package init(firewall: String, extent: Extent, remedy: String) {
            (self.firewall, self.extent, self.remedy) = (firewall, extent, remedy)
        }

        /// Whether an ordinary client from outside finds the port closed.
        package var isClosing: Bool { extent != .few && extent != .unsure }

        package func covers(_ port: RulePorts) -> Bool {
            ports.contains { $0.transport == port.transport && $0.range.overlaps(port.range) }
        }

        package func effect(on port: RulePorts) -> String {
            let name = "port \(port.numbers)/\(port.transport)"
            return switch extent {
            case .all: "\(firewall) closes \(name) to public clients"
            case .most: "\(firewall) closes \(name) to all public clients but those that it lists"
            case .ipv6: "\(firewall) closes \(name) to IPv6 clients"
            case .few: "\(firewall) closes \(name) to some clients"
            case .unsure: "\(firewall) has a rule that swarmd cannot evaluate, and that may apply to \(name)"
            }
        }

        package func remedy(for port: RulePorts) -> String {
            remedy.replacing("PORT", with: port.numbers).replacing("PROTOCOL", with: port.transport)
        }
    }

    package var restrictions: [Restriction] = []
    /// Whether the node leaves all ports open until the swarm has the newest feature level.
    package var isHeld = false
    /// While it is held: the restricted ports of its standalone containers, which no manager knows.
    package var containerPorts: [RulePorts] = []

    package init() {}

    /// Parses ``description``.
    package init?(_ text: String) {
        func ports(_ value: JSONValue?) -> [RulePorts] {
            (value?.text ?? "").split(separator: ",").compactMap { try? RulePorts($0, of: "") }
        }
        guard let value = try? JSONValue(parsing: Array(text.utf8)) else { return nil }
        (isHeld, containerPorts) = (value["Held"]?.isTrue == true, ports(value["ContainerPorts"]))
        for item in value["Restrictions"]?.elements ?? [] {
            guard let firewall = item["Firewall"]?.text, let remedy = item["Remedy"]?.text,
                let extent = Restriction.Extent(rawValue: item["Extent"]?.text ?? "")
            else { continue }
            var restriction = Restriction(firewall: firewall, extent: extent, remedy: remedy)
            restriction.ports = ports(item["Ports"])
            restrictions.append(restriction)
        }
    }

    /// One line of JSON.
    package var description: String {
        func text(_ ports: [RulePorts]) -> JSONValue { .string(ports.map(\.description).joined(separator: ",")) }
        let items: [JSONValue] = restrictions.map {
            [
                "Firewall": .string($0.firewall), "Extent": .string($0.extent.rawValue), "Ports": text($0.ports),
                "Remedy": .string($0.remedy),
            ]
        }
        let hold: [(String, JSONValue)] = isHeld ? [("Held", true), ("ContainerPorts", text(containerPorts))] : []
        return JSONValue([("Restrictions", .array(items))] + hold).compact
    }
}

extension RulePorts {
    package init(_ range: ClosedRange<UInt16>, transport: String) { (self.range, self.transport) = (range, transport) }
    package init(_ number: UInt16, transport: String) { self.init(number...number, transport: transport) }
}
