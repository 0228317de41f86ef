/// `80`, `80/UDP` or `80-90/tcp`, as clients and images write a container's ports.
struct ContainerPortRange: Sendable {
    /// How many ports the ranges of one container expand to.
    static let expandedMax = 65_536

    let numbers: ClosedRange<UInt16>
    let transport: String

    init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let ends = parts[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = UInt16(ends[0]), let last = ends.count == 2 ? UInt16(ends[1]) : first, first <= last
        else { return nil }
        let transport: String = parts.count == 2 && !parts[1].isEmpty ? parts[1].lowercased() : "tcp"
        guard ["tcp", "udp", "sctp"].contains(transport) else { return nil }
        self.numbers = first...last
        self.transport = transport
    }

    func contains(_ number: UInt16?, _ transport: String) -> Bool {
        guard let number, transport == self.transport else { return false }
        return numbers.contains(number)
    }

    /// Each port once, as `80/tcp`, without the texts that name none.
    ///
    /// Images can expose a range. Docker's client from 29 on reads no part of an answer that has one.
    static func singlePorts(_ texts: [String]) -> [String] {
        var names: Set<String> = []
        var room: Int = expandedMax
        for range in texts.sorted().compactMap({ ContainerPortRange($0) }) {
            for number in range.numbers.prefix(room) { names.insert("\(number)/\(range.transport)") }
            room -= min(room, range.numbers.count)
        }
        return names.sorted()
    }
}
