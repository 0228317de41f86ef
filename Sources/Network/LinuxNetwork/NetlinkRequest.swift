import CNetlink
import Glibc
import SwarmCore

/// A netlink message that libnl encodes: a structure of the kernel, then attributes. It holds at most one page.
///
/// A step that fails makes the later ones do nothing, and sending the request throws its error.
@safe final class NetlinkRequest {
    private let message = unsafe nlmsg_alloc()
    private var namespaces: [Int32] = []
    private var failure: SwarmError?

    init(_ structure: some BitwiseCopyable) { append(structure) }

    deinit {
        unsafe nlmsg_free(message)
        for descriptor in namespaces { close(descriptor) }
    }

    @discardableResult func append(_ structure: some BitwiseCopyable) -> Self {
        var bytes = [UInt8](bytesOf: structure)
        return step { unsafe nlmsg_append(message, &bytes, bytes.count, Int32(NLMSG_ALIGNTO)) == 0 }
    }

    /// A nil value leaves the attribute out.
    @discardableResult func put(_ type: some BinaryInteger, _ value: [UInt8]?) -> Self {
        guard let value else { return self }
        return step { unsafe nla_put(message, Int32(type), Int32(value.count), value) == 0 }
    }

    @discardableResult func put(_ type: some BinaryInteger, _ number: (some FixedWidthInteger)?) -> Self {
        put(type, number.map { [UInt8](bytesOf: $0) })
    }

    @discardableResult func put(_ type: some BinaryInteger, _ text: String?) -> Self {
        put(type, text.map { $0.utf8 + [0] })
    }

    /// Puts the link into the network namespace at that path, which stays open as long as the request.
    @discardableResult func put(namespace path: String) -> Self {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        if descriptor < 0 { failure = systemError("open network namespace \(path)") }
        if descriptor >= 0 { namespaces.append(descriptor) }
        return put(IFLA_NET_NS_FD, descriptor)
    }

    /// Adds an attribute that holds what `content` adds.
    @discardableResult func nest(_ type: some BinaryInteger, _ content: (NetlinkRequest) -> Void) -> Self {
        step {
            guard let start = unsafe nla_nest_start(message, Int32(type)) else { return false }
            content(self)
            return unsafe nla_nest_end_keep_empty(message, start) == 0
        }
    }

    /// Writes the header, which has no sequence number yet, and lends libnl's message to `body`.
    func withMessage<Value>(_ type: Int, flags: Int32, _ body: (OpaquePointer?) -> Value) throws(SwarmError) -> Value {
        if let failure { throw failure }
        unsafe nlmsg_put(message, 0, 0, Int32(type), 0, flags | NLM_F_REQUEST)
        return withExtendedLifetime(self) { unsafe body(message) }
    }

    private func step(_ body: () -> Bool) -> Self {
        guard failure == nil, unsafe message == nil || !body() else { return self }
        failure = failure ?? SwarmError(.resourceExhausted, "a netlink request does not fit into a page of memory")
        return self
    }
}

extension NetlinkRequest {
    static func link(_ index: Int32 = 0, family: Int32 = AF_UNSPEC, isUp: Bool = false) -> NetlinkRequest {
        let flags = isUp ? UInt32(IFF_UP) : 0
        return NetlinkRequest(
            ifinfomsg(
                ifi_family: UInt8(family), __ifi_pad: 0, ifi_type: 0, ifi_index: index, ifi_flags: flags,
                ifi_change: flags))
    }

    static func address(_ family: Int32, prefixLength: Int = 0, _ index: Int32 = 0) -> NetlinkRequest {
        NetlinkRequest(
            ifaddrmsg(
                ifa_family: UInt8(family), ifa_prefixlen: UInt8(prefixLength), ifa_flags: 0, ifa_scope: 0,
                ifa_index: UInt32(index)))
    }

    static func neighbour(_ family: Int32, _ index: Int32 = 0, state: Int32 = 0, flags: Int32 = 0) -> NetlinkRequest {
        NetlinkRequest(
            ndmsg(
                ndm_family: UInt8(family), ndm_pad1: 0, ndm_pad2: 0, ndm_ifindex: index, ndm_state: UInt16(state),
                ndm_flags: UInt8(flags), ndm_type: 0))
    }

    static func route(
        _ family: Int32, to destination: [UInt8], prefixLength: Int, table: UInt8, scope: UInt8 = 0, type: UInt8
    ) -> NetlinkRequest {
        let header = rtmsg(
            rtm_family: UInt8(family), rtm_dst_len: UInt8(prefixLength), rtm_src_len: 0, rtm_tos: 0, rtm_table: table,
            rtm_protocol: UInt8(RTPROT_STATIC), rtm_scope: scope, rtm_type: type, rtm_flags: 0)
        return NetlinkRequest(header).put(RTA_DST.rawValue, prefixLength > 0 ? destination : nil)
    }

    /// An IPv4 routing rule that leads to a table.
    static func rule(_ priority: UInt32?, from source: IPv4Address? = nil, table: UInt8) -> NetlinkRequest {
        let header = fib_rule_hdr(
            family: UInt8(AF_INET), dst_len: 0, src_len: source == nil ? 0 : 32, tos: 0, table: table, res1: 0, res2: 0,
            action: UInt8(FR_ACT_TO_TBL), flags: 0)
        return NetlinkRequest(header).put(FRA_PRIORITY, priority).put(FRA_SRC, source?.bytes)
    }

    static func netfilter(family: some BinaryInteger, resource: UInt16 = 0) -> NetlinkRequest {
        NetlinkRequest(nfgenmsg(nfgen_family: UInt8(family), version: 0, res_id: resource.bigEndian))
    }
}
