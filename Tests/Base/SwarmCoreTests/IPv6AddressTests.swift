import SwarmCore
import Testing

@Suite struct IPv6AddressTests {
    @Test(arguments: [
        ("::", "::"), ("::1", "::1"), ("FD00::", "fd00::"), ("2001:0db8:0:0:1:0:0:1", "2001:db8::1:0:0:1"),
        ("1:0:0:2:0:0:0:3", "1:0:0:2::3"), ("1:2:3:4:5:6::8", "1:2:3:4:5:6:0:8"), ("::ffff:1.2.3.4", "::ffff:102:304"),
    ])
    func `an address is printed in its shortest form`(text: String, printed: String) throws {
        let address = try #require(IPv6Address(text))
        #expect(address.description == printed && IPv6Address(bytes: address.bytes) == address)
    }

    @Test(arguments: [
        "", ":", ":::", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4::5:6:7:8", "12345::", "g::", "1.2.3.4::", "1.2.3.4",
        "fe80::1%eth0", ":1::", "::+1",
    ])
    func `other text is no address`(text: String) { #expect(IPv6Address(text) == nil) }

    @Test func `a subnet holds the addresses with its prefix`() throws {
        let address = try #require(IPv6Address("fd00:1::1:5"))
        for (text, holds) in [("::/0", true), ("fd00::/31", true), ("fd00::/32", false), ("fd00:1::/112", false)] {
            #expect(IPv6Subnet(text)?.contains(address) == holds)
        }
        #expect(IPSubnet("fd00:1::1:5/112")?.description == "fd00:1::1:0/112")
        #expect(IPSubnet("192.0.2.7")?.description == "192.0.2.7/32" && IPSubnet("::/129") == nil)
    }

    @Test func `a dual-stack address has its IPv4 address's offset`() throws {
        let (ipv4, ipv6) = (try #require(IPv4Subnet("10.0.4.0/22")), try #require(IPv6Subnet("fd00:1::/64")))
        let (mapping, address) = (IPv6Mapping(ipv4: ipv4, ipv6: ipv6), try #require(IPv4Address("10.0.5.2")))
        #expect(mapping.address(for: address).description == "fd00:1::102")
        #expect(mapping.ipv4Address(for: mapping.address(for: address)) == address)
        #expect(["fd00:1::400", "fd00:2::1"].compactMap { IPv6Address($0).flatMap(mapping.ipv4Address) } == [])
    }
}
