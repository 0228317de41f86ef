package import SwarmCore

/// One item of `publish.address-by-port`: `127.0.0.1:5432`, `[::1]:8000-8010/udp`, or `127.0.0.1::80` for the port
/// that the swarm chooses for the target 80.
package struct PortAddress: Sendable, Hashable, LosslessStringConvertible {
    package static let label: String = ServiceOptionTable.prefix + "publish.address-by-port"

    /// As it was written, with the brackets of IPv6.
    package let host: String
    package let subnet: IPSubnet
    package var numbers: ClosedRange<UInt32>
    package let isTarget: Bool
    package let transport: String

    package init?(_ text: String) {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        isTarget = text[..<colon].hasSuffix(":")
        host = String(text[..<colon].dropLast(isTarget ? 1 : 0))
        let isBracketed: Bool = host.hasPrefix("[") && host.hasSuffix("]")
        let halves: [Substring] = text[colon...].dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        let ends: [Substring] = halves[0].split(separator: "-", omittingEmptySubsequences: false)
        transport = halves.count == 2 ? String(halves[1]) : "tcp"
        guard isBracketed == host.contains(":"), halves.count <= 2, ["tcp", "udp", "sctp"].contains(transport),
            let subnet = IPSubnet(isBracketed ? String(host.dropFirst().dropLast()) : host), ends.count <= 2,
            let first = UInt16(ends[0]), let last = UInt16(ends[ends.count - 1]), 0 < first, first <= last
        else { return nil }
        let everywhere: IPSubnet? = ["0.0.0.0": "0.0.0.0/0", "[::]": "::/0"][host].flatMap { IPSubnet($0) }
        (self.subnet, numbers) = (everywhere ?? subnet, UInt32(first)...UInt32(last))
    }

    package var description: String {
        let range: String = "\(numbers.lowerBound)" + (numbers.count > 1 ? "-\(numbers.upperBound)" : "")
        return host + (isTarget ? "::" : ":") + range + (transport == "tcp" ? "" : "/" + transport)
    }

    /// Takes a port of a spec, or one that has been given its number.
    package func applies(to port: PortConfig) -> Bool {
        let published: UInt32 = port.publishedPort ?? 0
        guard port.effectiveProtocol == transport else { return false }
        guard isTarget else { return numbers.contains(published) }
        return numbers.contains(port.targetPort ?? 0)
            && (published == 0 || published >= PortConfig.dynamicRange.lowerBound)
    }

    /// An item that names no port would leave the intended one open.
    static func problems(of spec: ServiceSpec) -> [String] {
        let (items, ports): ([PortAddress], [PortConfig]) = (spec.options.portAddresses, spec.endpointSpec?.ports ?? [])
        guard !items.isEmpty else { return [] }
        guard !spec.attachments.contains(where: { $0.target == "host" }) else {
            return ["\(label) cannot be used on the host's network. Bind the server itself to the address"]
        }
        return items.filter { !ports.contains(where: $0.applies) }.prefix(1).map {
            "\(label) has \($0), but the service does not publish that port. Correct or remove the item"
        }
    }
}
