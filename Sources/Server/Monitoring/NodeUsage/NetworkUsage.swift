/// The counters of one network interface.
struct InterfaceUsage: Sendable, Equatable {
    struct Direction: Sendable, Equatable {
        var bytes: UInt64
        var packets: UInt64
        var errors: UInt64
        var dropped: UInt64
    }

    var name: String
    var received: Direction
    var sent: Direction

    /// The interfaces in a process's network namespace, without loopback. `process` is its directory under /proc.
    static func read(process: String) -> [InterfaceUsage] {
        (KernelText(path: process + "/net/dev")?.lines ?? []).dropFirst(2).compactMap { line in
            guard let colon = line.lastIndex(of: UInt8(ascii: ":")) else { return nil }
            let name = KernelText.string(line[..<colon].drop { $0 == UInt8(ascii: " ") })
            guard name != "lo" else { return nil }
            let fields = KernelText.numbers(line[colon...])
            guard fields.count >= 12 else { return nil }
            return InterfaceUsage(
                name: name,
                received: Direction(bytes: fields[0], packets: fields[1], errors: fields[2], dropped: fields[3]),
                sent: Direction(bytes: fields[8], packets: fields[9], errors: fields[10], dropped: fields[11]))
        }
    }
}

extension TCPConnections {
    /// Reads ActiveOpens, PassiveOpens and CurrEstab, whose order is that of RFC 1213. They include IPv6.
    init(process: String) {
        self.init()
        // The first such line has the names.
        guard let line = KernelText(path: process + "/net/snmp")?.rest(ofLine: "Tcp: ", skipping: 1) else { return }
        let fields = KernelText.numbers(line)
        if fields.count > 8 { (initiated, accepted, open) = (fields[4], fields[5], fields[8]) }
    }
}
