import Testing

@testable import Overlay

struct EgressChainTests {
    @Test(arguments: [
        ("10.2.0.0/15,10.3.0.0/16", "ip daddr & 255.255.0.0 { 10.2.0.0,\n10.3.0.0 }"),
        ("0.0.0.0/0:80-90", "ip daddr & 0.0.0.0 { 0.0.0.0 } tcp dport 80-90"),
        ("fc00::/7", "ip6 daddr & ff00:: { fc00::,\nfd00:: }"),
        ("1::/63", "ip6 daddr & ffff:ffff:ffff:ffff:: { 1:0:0:1::,\n1:: }"),
        ("1::/67", "ip6 daddr & ffff:ffff:ffff:ffff:f000:: { 1::,\n1::1000:0:0:0 }"),
    ])
    func `a subnet is divided into exactly its own parts`(list: String, match: String) {
        #expect(EgressChain.rules(for: list) == [match + " return", "goto refuse"])
    }

    @Test func `an unreadable list allows nothing`() {
        #expect(EgressChain.rules(for: "internet,?") == ["goto refuse"])
    }
}
