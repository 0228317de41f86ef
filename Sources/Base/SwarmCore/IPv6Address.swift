/// An IPv6 address, as two numbers in host order.
package struct IPv6Address: Sendable, Hashable, Comparable, LosslessStringConvertible, CodableAsText {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) { (self.high, self.low) = (high, low) }

    /// Takes 16 bytes in network order.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 16 else { return nil }
        high = bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
        low = bytes.dropFirst(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Parses the forms of RFC 4291, without a zone.
    package init?(_ text: String) {
        let bytes: [UInt8] = Array(text.utf8.prefix(46))
        guard bytes.count <= 45 else { return nil }
        let colon: UInt8 = UInt8(ascii: ":")
        var groups: [UInt16]
        if let gap = bytes.indices.dropLast().first(where: { bytes[$0] == colon && bytes[$0 + 1] == colon }) {
            guard let head = Self.groups(bytes[..<gap], mayEndInIPv4: false),
                let tail = Self.groups(bytes[(gap + 2)...], mayEndInIPv4: true), head.count + tail.count < 8
            else { return nil }
            groups = head + [UInt16](repeating: 0, count: 8 - head.count - tail.count)
            groups += tail
        } else {
            groups = Self.groups(bytes[...], mayEndInIPv4: true) ?? []
        }
        self.init(bytes: groups.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] })
    }

    private static func groups(_ text: ArraySlice<UInt8>, mayEndInIPv4: Bool) -> [UInt16]? {
        guard !text.isEmpty else { return [] }
        let parts: [String] = text.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        var groups: [UInt16] = []
        for (index, part) in parts.enumerated() {
            if mayEndInIPv4, index == parts.count - 1, let address = IPv4Address(part) {
                groups += [UInt16(address.value >> 16), UInt16(address.value & 0xffff)]
            } else if part.count <= 4, part.allSatisfy(\.isHexDigit), let group = UInt16(part, radix: 16) {
                groups.append(group)
            } else {
                return nil
            }
        }
        return groups
    }

    /// Network byte order.
    package var bytes: [UInt8] {
        [high, low].flatMap { half in (0..<8).map { UInt8(truncatingIfNeeded: half >> UInt64(56 - 8 * $0)) } }
    }

    /// The form of RFC 5952, always in hexadecimal.
    package var description: String {
        let groups: [UInt16] = [high, low].flatMap { half in
            (0..<4).map { UInt16(truncatingIfNeeded: half >> UInt64(48 - 16 * $0)) }
        }
        var longest: Range<Int> = 0..<0
        for start in groups.indices {
            let length: Int = groups[start...].prefix { $0 == 0 }.count
            if length > max(longest.count, 1) { longest = start..<start + length }
        }
        func text(_ part: ArraySlice<UInt16>) -> String { part.map { String($0, radix: 16) }.joined(separator: ":") }
        guard !longest.isEmpty else { return text(groups[...]) }
        return text(groups[..<longest.lowerBound]) + "::" + text(groups[longest.upperBound...])
    }

    package static func < (left: IPv6Address, right: IPv6Address) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }
}

/// An IPv6 network in CIDR notation. ``address`` keeps host bits, as in `fd00::3/64`.
package struct IPv6Subnet: Sendable, Hashable, LosslessStringConvertible, CodableAsText {
    package var address: IPv6Address
    package var prefixLength: Int

    package init(_ address: IPv6Address, prefixLength: Int) {
        precondition((0...128).contains(prefixLength), "a prefix length is 0...128")
        (self.address, self.prefixLength) = (address, prefixLength)
    }

    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPv6Address(String(parts[0])), let length = Int(parts[1]),
            (0...128).contains(length), String(length) == parts[1]
        else { return nil }
        self.init(address, prefixLength: length)
    }

    package var network: IPv6Address { masked(address) }
    /// The same network without host bits.
    package var canonical: IPv6Subnet { IPv6Subnet(network, prefixLength: prefixLength) }
    package var description: String { "\(address)/\(prefixLength)" }

    package func contains(_ other: IPv6Address) -> Bool { masked(other) == network }
    package func overlaps(_ other: IPv6Subnet) -> Bool { contains(other.address) || other.contains(address) }

    private func masked(_ other: IPv6Address) -> IPv6Address {
        IPv6Address(
            high: other.high & ~(UInt64.max >> min(prefixLength, 64)),
            low: other.low & ~(UInt64.max >> max(prefixLength - 64, 0)))
    }
}

/// A subnet of either family.
package enum IPSubnet: Sendable, Hashable, LosslessStringConvertible {
    case v4(IPv4Subnet)
    case v6(IPv6Subnet)

    /// Takes CIDR notation or a single address, and clears the host bits.
    package init?(_ text: String) {
        if let subnet = IPv4Subnet(text) ?? IPv4Address(text).map({ IPv4Subnet($0, prefixLength: 32) }) {
            self = .v4(subnet.canonical)
        } else if let subnet = IPv6Subnet(text) ?? IPv6Address(text).map({ IPv6Subnet($0, prefixLength: 128) }) {
            self = .v6(subnet.canonical)
        } else {
            return nil
        }
    }

    package var description: String {
        switch self {
        case .v4(let subnet): subnet.description
        case .v6(let subnet): subnet.description
        }
    }
}

/// The IPv6 addresses of a dual-stack network. Each has the same offset in its subnet as an IPv4 address, so only IPv4
/// addresses are allocated, stored and sent.
package struct IPv6Mapping: Sendable, Hashable, Codable {
    package let ipv4: IPv4Subnet
    /// It must have at least as many host bits as ``ipv4``.
    package let ipv6: IPv6Subnet

    package init(ipv4: IPv4Subnet, ipv6: IPv6Subnet) { (self.ipv4, self.ipv6) = (ipv4.canonical, ipv6.canonical) }

    package func address(for address: IPv4Address) -> IPv6Address {
        IPv6Address(high: ipv6.address.high, low: ipv6.address.low | UInt64(address.value & ~ipv4.mask))
    }

    /// Nil for an address that no IPv4 address maps to.
    package func ipv4Address(for address: IPv6Address) -> IPv4Address? {
        let offset: UInt32 = UInt32(truncatingIfNeeded: address.low) & ~ipv4.mask
        let candidate: IPv4Address = IPv4Address(ipv4.address.value | offset)
        return self.address(for: candidate) == address ? candidate : nil
    }
}
