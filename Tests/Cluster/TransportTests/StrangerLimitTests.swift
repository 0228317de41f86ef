import Testing

@testable import Transport

@Suite struct StrangerLimitTests {
    @Test func `one address gets the whole limit, and still leaves room for others`() {
        var hosts: [String] = []
        func fill(_ host: String) -> Int {
            while StrangerLimit.admits(host, among: hosts, limit: 128) { hosts.append(host) }
            return hosts.count { $0 == host }
        }
        #expect(fill("192.0.2.1") == 128)
        #expect(fill("192.0.2.2") == StrangerLimit.perAddress)
        for number in 3..<100 { _ = fill("192.0.2.\(number)") }
        #expect(hosts.count == 256)
    }
}
