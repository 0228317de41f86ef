import CNetlink
import Glibc
import HostSystem
package import Overlay
package import SwarmCore

/// Reads one network's namespace back from the kernel. It changes nothing, and uses nothing that the daemon remembers.
/// Its calls block.
package struct NetworkReader: Sendable {
    private let path: String

    package init(_ networkID: String, of kernel: KernelNetwork) { path = kernel.networkPath(networkID) }

    package func bridge() throws(SwarmError) -> (mac: MACAddress, mtu: Int) {
        guard let link = try netlink().links().first(where: { $0.name == Names.bridge }), let mac = link.mac else {
            throw SwarmError(.notFound, "its bridge is missing")
        }
        return (mac, link.mtu)
    }

    /// The entries of both VXLAN devices, as one table.
    package func forwarding() throws(SwarmError) -> ForwardingTable {
        let socket = try netlink()
        guard let link = try socket.links().first(where: { $0.name == Names.tunnel }), link.isUp else {
            throw SwarmError(.notFound, "its VXLAN device is missing or down")
        }
        var table: ForwardingTable = try socket.forwarding(link.index)
        guard let second = try socket.links().first(where: { $0.name == Names.publicTunnel }), second.isUp else {
            return table
        }
        let entries: ForwardingTable = try socket.forwarding(second.index)
        table.tunnels.merge(entries.tunnels) { _, encrypted in encrypted }
        table.bridged.formUnion(entries.bridged)
        return table
    }

    /// All nftables tables, as `nft list ruleset` prints them.
    package func ruleset() throws(SwarmError) -> String {
        try requireNamespace()
        return try NFTablesContext(namespace: path).run("list ruleset")
    }

    /// Receives the frames of one EtherType that are addressed to the network's bridge.
    package func frameReceiver(etherType: UInt16) throws(SwarmError) -> FrameReceiver {
        try requireNamespace()
        return try openInNetworkNamespace(path) { () throws(SwarmError) in try FrameReceiver(etherType: etherType) }
    }

    private func netlink() throws(SwarmError) -> NetlinkSocket {
        try requireNamespace()
        return try openInNetworkNamespace(path) { () throws(SwarmError) in try NetlinkSocket() }
    }

    private func requireNamespace() throws(SwarmError) {
        guard isNetworkNamespace(path) else { throw SwarmError(.notFound, "the network is not set up on this node") }
    }
}

/// A packet socket for one EtherType, so that other traffic never passes through it.
package final class FrameReceiver: Sendable {
    /// The kernel keeps at most this many bytes of unread frames.
    private static let bufferSize: Int32 = 16 << 20
    private static let maximumFrames = 65_536

    private let descriptor: Int32

    fileprivate init(etherType: UInt16) throws(SwarmError) {
        let kind = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let descriptor = socket(AF_PACKET, kind, Int32(etherType.bigEndian))
        guard descriptor >= 0 else { throw systemError("open a packet socket") }
        var size = Self.bufferSize
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &size, socklen_t(MemoryLayout<Int32>.size))
        self.descriptor = descriptor
    }

    /// Does not wait: the kernel takes several milliseconds to close a packet socket.
    deinit {
        let descriptor = descriptor
        if !PosixThread.detach({ close(descriptor) }) { close(descriptor) }
    }

    /// Passes each frame that has arrived to `body`, without its Ethernet header.
    package func drain(_ body: (ArraySlice<UInt8>) -> Void) {
        var buffer = [UInt8](repeating: 0, count: 65_536)
        for _ in 0..<Self.maximumFrames {
            let count = unsafe recv(descriptor, &buffer, 65_536, 0)
            guard count >= 0 else { return }
            body(buffer[..<count])
        }
    }
}
