import SwarmClient
package import SwarmCore

/// `swarmctl port`.
extension ContainerVerbs {
    static let port = Command(
        "port", "List port mappings or a specific mapping for the container",
        usage: "CONTAINER [PRIVATE_PORT[/PROTO]]", arguments: .between(1...2)
    ) { invocation in
        let id = try await containerID(invocation.arguments[0], invocation)
        let found = try await invocation.client.json("/containers/\(id)/json")
        let mappings = PortMappings(found["NetworkSettings"]?["Ports"] ?? .null)
        for line in try mappings.lines(invocation.arguments.dropFirst().first, of: invocation.arguments[0]) {
            invocation.console.print(line)
        }
    }
}

/// Where a container's ports are open.
package struct PortMappings: Sendable {
    private let ports: [JSONMember]

    /// - Parameter ports: `{"80/tcp": [{"HostIp": …, "HostPort": …}]}`; null for a port that is open nowhere.
    package init(_ ports: JSONValue) { self.ports = ports.members }

    /// - Parameter asked: `80` or `80/udp`; nil is all of them.
    package func lines(_ asked: String?, of container: String) throws(SwarmError) -> [String] {
        guard let asked, !asked.isEmpty else {
            let lines = ports.flatMap { port in port.value.elements.map { "\(port.key) -> \(Self.place($0))" } }
            return lines.sorted(by: NaturalOrder.precedes)
        }
        let parts = asked.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard UInt16(parts[0]) != nil else {
            throw SwarmError(
                .invalidArgument,
                "Error: invalid port (\(parts[0])): \(GoNumber.invalid("ParseUint", parts[0]).message)")
        }
        let name = parts.count == 2 && !parts[1].isEmpty ? asked : parts[0] + "/tcp"
        let places = ports.first { $0.key == name }?.value.elements ?? []
        guard !places.isEmpty else {
            throw SwarmError(.notFound, "Error: No public port '\(asked)' published for \(container)")
        }
        return places.map(Self.place).sorted(by: NaturalOrder.precedes)
    }

    private static func place(_ binding: JSONValue) -> String {
        let address = binding["HostIp"]?.text ?? ""
        return "\(address.contains(":") ? "[\(address)]" : address):\(binding["HostPort"]?.text ?? "")"
    }
}
