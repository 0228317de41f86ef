import SwarmCore
import Testing

struct EgressRuleTests {
    @Test(arguments: [
        ("10.1.0.0/16:5432", "10.1.0.0/16:5432"), ("10.1.2.3", "10.1.2.3/32"), ("internet:53/udp", "internet:53/udp"),
        ("peers:80-90/tcp", "peers:80-90"), ("[fd00::1]:443", "[fd00::1/128]:443"), ("[fd00::]/8:1", "[fd00::/8]:1"),
        ("fd00::/8:443", "[fd00::/8]:443"), ("[::/0]", "::/0"),
    ])
    func `a rule reads what it prints`(text: String, printed: String) throws {
        #expect(try EgressRule(text).description == printed)
        #expect(try EgressRule(printed) == EgressRule(text))
    }

    @Test(arguments: [
        "", ",", "example.com:443", "db", "10.0.0.0/33", "10.1.2.3/2", "10.0.0.1:0", "10.0.0.1:", "internet:90-80",
        "internet:1/icmp", "none,internet", "[", "[]:1", "10.0.0.1; flush ruleset",
    ])
    func `a bad list is refused`(text: String) { #expect(throws: SwarmError.self) { try EgressRule.list(text) } }

    @Test(arguments: [
        ("10.1.2.0/24:5432", true), ("10.0.0.0/8:5432", false), ("10.1.0.1", false), ("10.1.0.1:5432/udp", false),
        ("10.1.0.1:5999-6001", false), ("10.1.0.1:7000", false), ("203.0.113.0/24:443", true), ("internet:443", true),
        ("internet", false), ("169.254.169.254:443", false), ("128.0.0.0/1:443", false), ("[2001:db8::1]:443", true),
        ("[fd00:ec2::254]:443", false), ("[64:ff9b::a00:1]:443", false), ("peers:443", false),
    ])
    func `a ceiling covers only what it names`(text: String, isCovered: Bool) throws {
        #expect(try EgressRule(text).isWithin(EgressRule.list("10.1.0.0/16:5000-6000, internet:443")) == isCovered)
    }
}
