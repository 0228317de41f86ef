import CLinux
import Glibc
import LinuxNetwork
package import SwarmCore

/// The two sockets of one container's resolver, opened inside its network namespace.
package struct ResolverSockets: Sendable {
    package let datagram: Int32
    package let stream: Int32

    package init(datagram: Int32, stream: Int32) { (self.datagram, self.stream) = (datagram, stream) }

    /// 127.0.0.11, where every container's resolv.conf points.
    static let address = IPv4Address(127 << 24 | 11)
    static let table = "swarm_dns"
    private static let backlog: Int32 = 64

    /// Opens both on free ports and leads port 53 to them, so that the container may serve port 53 itself.
    package static func open(inNamespace path: String) throws(SwarmError) -> ResolverSockets {
        try openInNetworkNamespace(path) { () throws(SwarmError) in
            let datagram = try socket(of: Int32(SOCK_DGRAM.rawValue))
            let stream: Int32
            do throws(SwarmError) {
                stream = try socket(of: Int32(SOCK_STREAM.rawValue))
            } catch {
                close(datagram)
                throw error
            }
            do throws(SwarmError) {
                guard listen(stream, backlog) == 0 else { throw failure("listen") }
                try redirect(udp: clinux_bound_port(datagram), tcp: clinux_bound_port(stream))
            } catch {
                close(datagram)
                close(stream)
                throw error
            }
            return ResolverSockets(datagram: datagram, stream: stream)
        }
    }

    /// Leads port 53 to sockets that an earlier daemon has opened, in case the rules have changed since.
    package func restoreRedirect(inNamespace path: String) throws(SwarmError) {
        let (udp, tcp) = (clinux_bound_port(datagram), clinux_bound_port(stream))
        try openInNetworkNamespace(path) { () throws(SwarmError) in try Self.redirect(udp: udp, tcp: tcp) }
    }

    func duplicate() throws(SwarmError) -> ResolverSockets {
        let copies = [datagram, stream].map { fcntl($0, F_DUPFD_CLOEXEC, 0) }
        guard copies.contains(-1) else { return ResolverSockets(datagram: copies[0], stream: copies[1]) }
        defer { for copy in copies where copy >= 0 { close(copy) } }
        throw Self.failure("copy its sockets")
    }

    /// Rewrites port 53 and back without tracking connections: looking each packet up cost a fifth of an answer
    /// (decision 12). UDP comes first, and a match ends the chain, because the sender runs these rules for each packet.
    private static func redirect(udp: UInt16, tcp: UInt16) throws(SwarmError) {
        let rules = """
            table ip \(table)
            delete table ip \(table)
            table ip \(table) {
              chain output {
                type filter hook output priority raw;
                ip daddr \(address) udp dport 53 udp dport set \(udp) notrack accept
                ip saddr \(address) udp sport \(udp) udp sport set 53 notrack accept
                ip daddr \(address) tcp dport 53 tcp dport set \(tcp) notrack accept
                ip saddr \(address) tcp sport \(tcp) tcp sport set 53 notrack accept
              }
            }

            """
        try NFTablesContext().run(rules)
    }

    private static func socket(of kind: Int32) throws(SwarmError) -> Int32 {
        let descriptor = clinux_open_bound(kind, address.value.bigEndian)
        guard descriptor >= 0 else { throw failure("bind \(address)") }
        return descriptor
    }

    private static func failure(_ call: String) -> SwarmError {
        let reason = unsafe strerror(errno).map { unsafe String(cString: $0) } ?? ""
        return SwarmError(.unavailable, "the container's DNS resolver cannot \(call): \(reason)")
    }
}
