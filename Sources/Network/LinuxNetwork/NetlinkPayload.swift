import SwarmCore

/// The bytes of one netlink message after its header: a fixed structure, then attributes padded to four
/// bytes.
struct NetlinkPayload {
    private(set) var bytes: [UInt8] = []

    mutating func append(_ value: some FixedWidthInteger) {
        bytes += unsafe withUnsafeBytes(of: value) { unsafe Array($0) }
    }

    private mutating func pad() { while bytes.count % 4 != 0 { bytes.append(0) } }

    mutating func put(_ type: Int, _ value: [UInt8]) {
        append(UInt16(clamping: value.count + 4))
        append(UInt16(type))
        bytes += value
        pad()
    }

    mutating func put(_ type: Int, _ value: some FixedWidthInteger) {
        put(type, unsafe withUnsafeBytes(of: value) { unsafe Array($0) })
    }

    mutating func put(_ type: Int, _ text: String) { put(type, Array(text.utf8) + [0]) }
    mutating func put(_ type: Int, _ address: IPv4Address) { put(type, address.bytes) }

    /// An attribute that holds attributes.
    mutating func nest(_ type: Int, _ content: (inout NetlinkPayload) -> Void) {
        let start = bytes.count
        append(UInt16(0))
        append(UInt16(type))
        content(&self)
        let length = UInt16(clamping: bytes.count - start)
        let header = unsafe withUnsafeBytes(of: length) { unsafe Array($0) }
        bytes.replaceSubrange(start..<start + 2, with: header)
    }

    /// `struct ifinfomsg`.
    static func link(family: UInt8 = 0, index: Int32 = 0, flags: UInt32 = 0, change: UInt32 = 0) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [family, 0]
        payload.append(UInt16(0))
        payload.append(index)
        payload.append(flags)
        payload.append(change)
        return payload
    }

    /// A `struct ifinfomsg` inside a message, for the peer of a pair.
    mutating func appendLinkHeader(index: Int32 = 0) { bytes += Self.link(index: index).bytes }

    /// `struct ifaddrmsg`.
    static func address(prefixLength: Int, index: Int32) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [2, UInt8(prefixLength), 0, 0]
        payload.append(index)
        return payload
    }

    /// `struct nfgenmsg`, by default for IPv4.
    static func netfilter(family: UInt8 = 2, resource: UInt8 = 0) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [family, 0, 0, resource]
        return payload
    }

    /// `struct ndmsg`.
    static func neighbour(_ family: UInt8, _ index: Int32, _ state: Int32, _ flags: Int32) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [family, 0, 0, 0]
        payload.append(index)
        payload.append(UInt16(truncatingIfNeeded: state))
        payload.bytes += [UInt8(truncatingIfNeeded: flags), 0]
        return payload
    }

    /// `struct rtmsg`.
    static func route(_ destination: IPv4Subnet, table: UInt8, scope: UInt8, type: UInt8) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [2, UInt8(destination.prefixLength), 0, 0, table, routeProtocol, scope, type]
        payload.append(UInt32(0))
        return payload
    }

    /// `struct fib_rule_hdr`, for IPv4; its last byte but the flags is `FR_ACT_TO_TBL`.
    static func rule(sourceLength: UInt8, table: UInt8) -> NetlinkPayload {
        var payload = NetlinkPayload()
        payload.bytes = [2, 0, sourceLength, 0, table, 0, 0, 1]
        payload.append(UInt32(0))
        return payload
    }

    /// `RTPROT_STATIC`.
    static let routeProtocol: UInt8 = 4
}

/// What ``NetlinkPayload`` puts into a message, read from another.
struct NetlinkAttribute {
    var type: Int
    var value: ArraySlice<UInt8>

    /// Without the marks for nesting and byte order (`NLA_TYPE_MASK`).
    private static let typeMask = 0x3FFF

    /// Those that follow each other in `bytes`, up to the first that is cut off.
    static func list(_ bytes: ArraySlice<UInt8>) -> some Sequence<NetlinkAttribute> {
        sequence(state: bytes) { rest -> NetlinkAttribute? in
            guard rest.count >= 4 else { return nil }
            let start = rest.startIndex
            let length = Int(rest[start]) | Int(rest[start + 1]) << 8
            guard length >= 4, length <= rest.count else { return nil }
            let type = (Int(rest[start + 2]) | Int(rest[start + 3]) << 8) & typeMask
            defer { rest = rest.dropFirst((length + 3) & ~3) }
            return NetlinkAttribute(type: type, value: rest[(start + 4)..<(start + length)])
        }
    }
}
