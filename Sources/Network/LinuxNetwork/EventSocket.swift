import CNetlink
import Glibc
import HostSystem
import SwarmCore

/// Receives the kernel's notifications in the network namespace of the thread that opened it.
final class EventSocket: Sendable {
    enum Subject: Sendable {
        /// Links, addresses, routes and forwarding settings.
        case links
        /// Changes to nftables by other programs.
        case rules
    }

    /// A busy socket is read again after the repair.
    private static let readsMax: Int = 4096
    private static let bufferSize: Int = 32_768

    private let socket: NetlinkSocket
    let subject: Subject
    /// Nil for the host.
    let networkID: String?

    var descriptor: Int32 { socket.descriptor }

    init(_ subject: Subject, networkID: String?, isForAddressesOnly: Bool = false) throws(SwarmError) {
        (self.subject, self.networkID) = (subject, networkID)
        socket = try NetlinkSocket(subject == .links ? NETLINK_ROUTE : NETLINK_NETFILTER)
        unsafe nl_socket_disable_seq_check(socket.handle)
        // With a fixed size, libnl does not peek at each datagram first.
        unsafe nl_socket_set_msg_buf_size(socket.handle, Self.bufferSize)
        try socket.check(unsafe nl_socket_set_nonblocking(socket.handle), "open a socket for network events")
        // An overflow costs a comparison of the whole network, and a dozen starts would fill the default buffer.
        var room: Int32 = 2 << 20
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &room, socklen_t(MemoryLayout<Int32>.size))
        let links: [rtnetlink_groups] = [
            RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_IFADDR,
            RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV6_NETCONF, RTNLGRP_TC,
        ]
        let wanted: [rtnetlink_groups] = isForAddressesOnly ? [RTNLGRP_IPV4_IFADDR] : links
        let groups: [UInt32] = subject == .links ? wanted.map(\.rawValue) : [NFNLGRP_NFTABLES.rawValue]
        guard subject == .links || ignoreOwnRules() else { throw systemError("subscribe to network events") }
        for group in groups {
            try socket.check(
                unsafe nl_socket_add_membership(socket.handle, Int32(group)), "subscribe to network events")
        }
    }

    /// Filters in the kernel, because a large table of our own would overflow the socket.
    private func ignoreOwnRules() -> Bool {
        // Classic BPF: load the sender's port (always big-endian), mask it, and drop the message if it is ours.
        var program: [sock_filter] = [
            sock_filter(code: UInt16(BPF_LD | BPF_W | BPF_ABS), jt: 0, jf: 0, k: 12),
            sock_filter(code: UInt16(BPF_ALU | BPF_AND | BPF_K), jt: 0, jf: 0, k: UInt32(0xffff_0000).bigEndian),
            sock_filter(code: UInt16(BPF_JMP | BPF_JEQ | BPF_K), jt: 0, jf: 1, k: NFTablesContext.portPrefix.bigEndian),
            sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0),
            sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: .max),
        ]
        return unsafe program.withUnsafeMutableBufferPointer { buffer in
            var filter = unsafe sock_fprog(len: UInt16(buffer.count), filter: buffer.baseAddress)
            let size = unsafe socklen_t(MemoryLayout<sock_fprog>.size)
            return unsafe setsockopt(descriptor, SOL_SOCKET, SO_ATTACH_FILTER, &filter, size) == 0
        }
    }

    /// Passes every waiting message to `handle`.
    /// - Returns: false if the kernel had to drop messages.
    func drain(_ handle: (NetlinkSocket.Message) -> Void) -> Bool {
        var isComplete: Bool = true
        for _ in 0..<Self.readsMax {
            let status = socket.receive(handle)
            // libnl reports ENOBUFS as a lack of memory.
            if status == -NLE_NOMEM || status == -NLE_MSG_TRUNC { isComplete = false } else if status < 0 { break }
        }
        return isComplete
    }
}

/// Waits for event sockets on a thread of its own.
actor EventPoller {
    private nonisolated let thread: BlockingThread = BlockingThread()
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe thread.asUnownedSerialExecutor() }

    /// - Returns: the sockets that have messages; none after the timeout.
    func wait(for sockets: [EventSocket], milliseconds: Int32) -> [EventSocket] {
        var entries: [pollfd] = sockets.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
        guard unsafe poll(&entries, nfds_t(sockets.count), milliseconds) > 0 else { return [] }
        return zip(sockets, entries).filter { $0.1.revents != 0 }.map(\.0)
    }
}
