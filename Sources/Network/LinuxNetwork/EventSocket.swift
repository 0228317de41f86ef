import CNetlink
import Glibc
import HostSystem
import SwarmCore

/// One netlink message: the fields of its header that matter here, and what follows the header.
struct NetlinkMessage {
    static let headerLength: Int = 16

    var type: Int
    /// The netlink port of the socket that caused it; 0 if the kernel does not say.
    var sender: UInt32
    var body: ArraySlice<UInt8>

    static func list(_ bytes: ArraySlice<UInt8>) -> [NetlinkMessage] {
        var rest: ArraySlice<UInt8> = bytes
        var messages: [NetlinkMessage] = []
        while case let length = Int(rest.hostInteger(at: 0)), length >= headerLength, length <= rest.count {
            messages.append(
                NetlinkMessage(
                    type: Int(rest.hostInteger(at: 4, length: 2)), sender: rest.hostInteger(at: 12),
                    body: rest.prefix(length).dropFirst(headerLength)))
            rest = rest.dropFirst((length + 3) & ~3)
        }
        return messages
    }
}

extension ArraySlice<UInt8> {
    /// A little-endian number. Bytes beyond the end count as zero.
    func hostInteger(at offset: Int, length: Int = 4) -> UInt32 {
        dropFirst(offset).prefix(length).reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    var bigEndianInteger: UInt64 { reduce(0) { $0 << 8 | UInt64($1) } }
    var cString: String { String(decoding: prefix { $0 != 0 }, as: UTF8.self) }

    /// The value of the first netlink attribute of that type.
    func attribute(_ type: some BinaryInteger) -> ArraySlice<UInt8>? {
        NetlinkAttribute.list(self).first { $0.type == type }?.value
    }
}

func bindNetlink(_ descriptor: Int32, port: UInt32, groups: UInt32) -> Bool {
    let address = sockaddr_nl(nl_family: sa_family_t(AF_NETLINK), nl_pad: 0, nl_pid: port, nl_groups: groups)
    return unsafe withUnsafeBytes(of: address) { raw in
        unsafe bind(descriptor, raw.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t(raw.count)) == 0
    }
}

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

    let descriptor: Int32
    let subject: Subject
    /// Nil for the host.
    let networkID: String?

    init(_ subject: Subject, networkID: String?, isForAddressesOnly: Bool = false) throws(SwarmError) {
        (self.subject, self.networkID) = (subject, networkID)
        let type = Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let descriptor: Int32 = socket(AF_NETLINK, type, subject == .links ? NETLINK_ROUTE : NETLINK_NETFILTER)
        guard descriptor >= 0 else { throw systemError("open a socket for network events") }
        self.descriptor = descriptor
        // An overflow costs a comparison of the whole network, and a dozen starts would fill the default buffer.
        var room: Int32 = 2 << 20
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &room, socklen_t(MemoryLayout<Int32>.size))
        let links: [rtnetlink_groups] = [
            RTNLGRP_LINK, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_IFADDR,
            RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV6_NETCONF, RTNLGRP_TC,
        ]
        let wanted: [rtnetlink_groups] = isForAddressesOnly ? [RTNLGRP_IPV4_IFADDR] : links
        let groups: [UInt32] = subject == .links ? wanted.map(\.rawValue) : [NFNLGRP_NFTABLES.rawValue]
        guard subject == .links || ignoreOwnRules(),
            bindNetlink(descriptor, port: 0, groups: groups.reduce(0) { $0 | 1 << ($1 - 1) })
        else { throw systemError("subscribe to network events") }
    }

    deinit { close(descriptor) }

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
    func drain(_ handle: (NetlinkMessage) -> Void) -> Bool {
        var buffer: [UInt8] = [UInt8](repeating: 0, count: Self.bufferSize)
        var isComplete: Bool = true
        for _ in 0..<Self.readsMax {
            let count: Int = unsafe recv(descriptor, &buffer, Self.bufferSize, 0)
            if count > 0 {
                for message in NetlinkMessage.list(buffer.prefix(count)) { handle(message) }
            } else if count < 0 && errno == ENOBUFS {
                isComplete = false
            } else {
                break
            }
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
