import Glibc
import SwarmCore

/// Addresses as people type them: `192.0.2.1`, `192.0.2.1:2377`, `eth0`, `eth0:2377`.
enum HostAndPort {
    static let clusterPort: UInt16 = 2377

    static func host(of text: String) -> String { text.split(separator: ":").first.map(String.init) ?? text }

    static func port(of text: String, default fallback: UInt16 = clusterPort) throws(SwarmError) -> UInt16 {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count > 1 else { return fallback }
        guard parts.count == 2, let port = UInt16(parts[1]), port > 0 else {
            throw SwarmError(.invalidArgument, "\(text): the port must be a number from 1 to 65535")
        }
        return port
    }

    /// Refuses an IPv6 address, whose colons would be read as those of a port.
    static func requireIPv4(_ text: String, as what: String) throws(SwarmError) {
        guard text.hasPrefix("[") || IPv6Address(String(text.prefix { $0 != "%" })) != nil else { return }
        throw SwarmError(
            .invalidArgument,
            "\(what) address \(text) is IPv6, but nodes reach each other over IPv4: use an IPv4 address")
    }

    /// Spells every way to say "all addresses" as `0.0.0.0`: `[::]:2377`, `[::]`, `::` and `:2377`.
    static func listenAddress(_ text: String) throws(SwarmError) -> String {
        let end = text.hasPrefix("[") ? text.firstIndex(of: "]") : nil
        let (host, port) = end.map { (text[..<$0].dropFirst(), text[$0...].dropFirst()) } ?? (text[...], "")
        if IPv6Address(String(host)) == IPv6Address("::"), port.isEmpty || port.hasPrefix(":") {
            return "0.0.0.0" + port
        }
        try requireIPv4(text, as: "listen")
        return text.hasPrefix(":") ? "0.0.0.0" + text : text
    }

    static func withPort(_ text: String) -> String { text.contains(":") ? text : "\(text):\(clusterPort)" }

    /// The host as an address: given as one, or an interface's first address.
    static func resolve(_ text: String, interfaces: [(name: String, address: IPv4Address)]) -> IPv4Address? {
        let name = host(of: text)
        return IPv4Address(name) ?? interfaces.first { $0.name == name }?.address
    }

    /// The machine's IPv4 addresses, in the kernel's order. A name is an interface's, or a label such as `eth0:1`.
    static func interfaces() -> [(name: String, address: IPv4Address)] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&list) == 0 else { return [] }
        defer { unsafe freeifaddrs(list) }
        var found: [(name: String, address: IPv4Address)] = []
        var next = unsafe list
        while let entry = unsafe next {
            unsafe next = entry.pointee.ifa_next
            guard let socket = unsafe entry.pointee.ifa_addr,
                unsafe Int32(socket.pointee.sa_family) == AF_INET
            else { continue }
            let raw = unsafe socket.withMemoryRebound(to: sockaddr_in.self, capacity: 1) {
                unsafe $0.pointee.sin_addr.s_addr
            }
            let name = unsafe String(cString: entry.pointee.ifa_name)
            found.append((name, IPv4Address(UInt32(bigEndian: raw))))
        }
        return found
    }
}
