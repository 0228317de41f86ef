import Reports
import SwarmCore
import Testing

struct DataPathTests {
    /// `links` is like `eth0=192.0.2.1 eth1=10.0.0.1`.
    private func path(_ address: String, _ links: String) throws -> DataPath {
        let interfaces: [(name: String, address: IPv4Address)] = try links.split(separator: " ").map { link in
            let parts: [String] = link.split(separator: "=").map { String($0) }
            return (parts[0], try #require(IPv4Address(parts[1])))
        }
        return DataPath(try #require(IPv4Address(address)), among: interfaces)
    }

    @Test(arguments: [
        ("eth0=203.0.113.4 enp7s0=10.0.0.4", "10.0.0.4 (enp7s0)"),
        // DigitalOcean's anchor address is on the public link.
        ("eth0=203.0.113.4 eth0=10.19.0.5 eth1=10.114.0.2", "10.114.0.2 (eth1)"),
        ("eth0=203.0.113.4 tailscale0=100.90.1.2 br-lan=192.168.1.4", "192.168.1.4 (br-lan), 100.90.1.2 (tailscale0)"),
        // Behind NAT.
        ("ens5=172.31.0.4", "172.31.0.4 (ens5)"),
        ("eth0=203.0.113.4 docker0=172.17.0.1 br-0123456789ab=172.18.0.1 swm-b1=172.19.0.1 virbr0=192.168.122.1", ""),
        ("eth0=203.0.113.4 eth1=198.51.100.4 eth2=169.254.1.1 lo=10.0.0.1 eth3=172.32.0.1", ""),
    ])
    func `only other links to other machines count as private`(links: String, expected: String) throws {
        let found: DataPath = try path("203.0.113.4", links)
        #expect(found.privateLinks.map(\.description).joined(separator: ", ") == expected)
    }

    @Test(arguments: [
        ("10.0.0.4", "192.168.0.1", false), ("100.64.0.1", "198.18.0.11", false), ("203.0.113.4", "203.0.113.4", false),
        ("10.0.0.4", "203.0.113.4", true), ("203.0.113.4", "10.0.0.4", true), ("203.0.113.4", "203.0.113.5", true),
    ])
    func `a link is public if one of its ends is`(one: String, other: String, isPublic: Bool) throws {
        let (one, other) = (try #require(IPv4Address(one)), try #require(IPv4Address(other)))
        #expect(DataPath.isPublic(between: one, and: other) == isPublic)
    }
}
