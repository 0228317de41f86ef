import CNetlink
import Glibc
import SwarmCore
import Testing

@testable import LinuxNetwork

@Suite struct NetlinkTests {
    private func attributes(of request: NetlinkRequest) throws(SwarmError) -> NetlinkBytes {
        try request.withMessage(RTM_NEWLINK, flags: 0) { message in
            let header = nlmsg_hdr(message)
            return NetlinkBytes(UnsafeRawBufferPointer(start: nlmsg_data(header), count: Int(nlmsg_datalen(header))))
        }.attributes(after: ifinfomsg.self)
    }

    @Test func `attributes are read as they were written, up to one that is cut off`() throws {
        let request = NetlinkRequest.link().put(1, "ab").put(2, UInt16?.none).nest(3) { _ in }
        let bytes = try attributes(of: request.nest(4) { $0.put(1, UInt32(7)) })
        #expect(bytes.attributeValues.map(\.count) == [3, 0, 8])
        #expect(bytes.attribute(1)?.cString == "ab" && bytes.attribute(2) == nil)
        #expect(bytes.attribute(4)?.attribute(1)?.load(UInt32.self) == 7)
        #expect(bytes.attribute(4)?.attribute(1)?.load(UInt64.self) == nil)
        #expect(bytes.dropLast().attributeValues.map(\.count) == [3, 0])
        #expect(bytes.dropLast().attribute(4) == nil)
    }

    @Test func `a request that is too long or names a missing namespace is not sent`() {
        let long = NetlinkRequest.link().nest(1) { $0.put(1, [UInt8](repeating: 0, count: 70_000)) }.put(2, "fits")
        #expect(#expect(throws: SwarmError.self) { try attributes(of: long) }?.code == .resourceExhausted)
        let lost = NetlinkRequest.link().nest(1) { $0.put(namespace: "/nonexistent") }
        #expect(#expect(throws: SwarmError.self) { try attributes(of: lost) }?.message.contains("/nonexistent") == true)
    }
}
