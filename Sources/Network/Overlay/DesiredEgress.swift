/// A default route on another network than that of a container's published ports.
package struct DesiredEgress: Sendable, Equatable {
    /// More ranges are joined into one, because every route lookup passes their rules.
    private static let rangesMax: Int = 32

    package let networkID: String
    /// The container's ports behind published UDP and SCTP ports, in order. Their servers may leave the source address
    /// of a reply to the kernel, which would take that of the default route.
    package let datagramPorts: [ClosedRange<UInt16>]

    package init(networkID: String, datagramPorts: [UInt16]) {
        var ranges: [ClosedRange<UInt16>] = Self.ranges(of: datagramPorts)
        if ranges.count > Self.rangesMax { ranges = [ranges[0].lowerBound...ranges[ranges.count - 1].upperBound] }
        (self.networkID, self.datagramPorts) = (networkID, ranges)
    }

    static func ranges(of ports: [UInt16]) -> [ClosedRange<UInt16>] {
        var ranges: [ClosedRange<UInt16>] = []
        // Routing rules take neither end of the port range.
        for port in Set(ports).subtracting([0, .max]).sorted() {
            let first: UInt16 = ranges.last?.upperBound == port - 1 ? ranges.removeLast().lowerBound : port
            ranges.append(first...port)
        }
        return ranges
    }
}
