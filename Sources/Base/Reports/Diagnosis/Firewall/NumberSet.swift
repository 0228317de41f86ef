import SwarmCore

/// A set of ports, or of the addresses of one family.
package typealias NumberSet = RangeSet<UInt128>

extension NumberSet {
    /// It lacks the last IPv6 address, which is a multicast one.
    package static let all = NumberSet(0..<UInt128.max)

    init(from first: UInt128, through last: UInt128) {
        self = first <= last ? NumberSet(first..<(last == .max ? last : last + 1)) : NumberSet()
    }

    init(_ subnet: IPSubnet) {
        let (first, hostBits): (UInt128, Int) =
            switch subnet {
            case .v4(let range): (UInt128(range.network.value), 32 - range.prefixLength)
            case .v6(let range):
                (UInt128(range.network.high) << 64 | UInt128(range.network.low), 128 - range.prefixLength)
            }
        self.init(from: first, through: first | ~(UInt128.max << hostBits))
    }

    /// Parses an address, a subnet, or a range such as `192.0.2.1-192.0.2.9`.
    init?(addresses text: some StringProtocol) {
        let ends = text.split(separator: "-").map { IPSubnet(String($0)).flatMap { NumberSet($0).ranges.first } }
        guard ends.count <= 2, let first = ends.first ?? nil, let last = ends.last ?? nil else { return nil }
        self.init(from: first.lowerBound, through: last.upperBound - 1)
    }

    init(joining sets: [NumberSet]) { self.init(sets.flatMap(\.ranges)) }

    var size: UInt128 { ranges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) } }
}

extension IPSubnet {
    var isIPv6: Bool { if case .v6 = self { true } else { false } }
}
