import SwarmCore

/// Parsers for the tables under /proc.
package enum KernelTables {
    /// Parses /proc/net/route, whose addresses are hexadecimal numbers in network byte order.
    package static func routes(_ text: String) -> [HostFacts.InterfaceSubnet] {
        rows(text).compactMap { row in
            // Blackhole and unreachable routes have no interface, and no machine behind them.
            guard row.count > 7, row[0] != "*", let address = UInt32(row[1], radix: 16),
                let mask = UInt32(row[7], radix: 16)
            else { return nil }
            let subnet = IPv4Subnet(IPv4Address(UInt32(bigEndian: address)), prefixLength: mask.nonzeroBitCount)
            return HostFacts.InterfaceSubnet(String(row[0]), subnet)
        }
    }

    /// Parses /proc/net/tcp, tcp6, udp or udp6 into the ports of listening or unconnected sockets, by inode.
    package static func listeners(_ text: String, transport: String) -> [String: HostPort] {
        let listeningState: Substring = transport == "tcp" ? "0A" : "07"
        var ports: [String: HostPort] = [:]
        for row in rows(text) where row.count > 9 && row[3] == listeningState {
            guard let number = row[1].split(separator: ":").last.flatMap({ UInt16($0, radix: 16) }) else { continue }
            ports[String(row[9])] = HostPort(number, transport)
        }
        return ports
    }

    /// The type of the file system that holds an absolute path, according to /proc/mounts.
    package static func fileSystemType(of path: String, mounts: String) -> String {
        var best: (length: Int, type: Substring) = (0, "")
        for row in rows(mounts) where row.count > 2 {
            let point = row[1] == "/" ? "/" : row[1].replacing("\\040", with: " ") + "/"
            if (path + "/").hasPrefix(point), point.count >= best.length { best = (point.count, row[2]) }
        }
        return String(best.type)
    }

    private static func rows(_ text: String) -> [[Substring]] {
        text.split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
    }
}
