import SwarmCore
import Testing

@testable import LoadBalancer

@Suite struct BalancingTests {
    private func addresses(_ range: Range<UInt32>) -> [IPv4Address] { range.map { IPv4Address(0x0a00_0000 + $0) } }

    @Test(arguments: [2, 10, 50] as [UInt32])
    func `source hash is even, and only buckets of a task that comes or goes move`(count: UInt32) {
        let (fewer, more) = (addresses(2..<count + 1), addresses(2..<count + 2))
        let (before, after) = (SourceHash.assignment(of: fewer), SourceHash.assignment(of: more))
        #expect(Set(zip(before, after).filter { $0 != $1 }.map(\.1)) == Set(more.suffix(1)))
        #expect(SourceHash.assignment(of: more.reversed()) == after)
        let fair = SourceHash.buckets / Int(count)
        for task in more { #expect((fair / 2...fair * 3 / 2).contains(after.count { $0 == task })) }
    }

    @Test func `one more task changes three elements, however many services there are`() {
        var services = KeyedList(
            addresses(1000..<3000).map { VirtualService(id: "s\($0)", virtualIP: $0, backends: addresses(2..<3)) })
        services.put(VirtualService(id: "two", virtualIP: IPv4Address(1), backends: addresses(2..<4)))
        var table = BalancerTable(gateway: IPv4Address(9))
        table.setServices(services)
        let old = table
        // Its number has the same round-robin counter as that of the last service.
        var first = services[0]
        first.backends = addresses(2..<4)
        services.put(first)
        table.setServices(services)
        #expect(table.transactions(from: old)?.joined().split(separator: "\n").count == 3)
    }

    @Test(arguments: [false, true])
    func `one task of a published service changes a few elements of its rule's map`(isHashed: Bool) {
        func table(_ backends: [IPv4Address]) -> GatewayTable {
            var port = PublishedPort(
                transport: .tcp, publishedPort: 80, targetPort: 80, mode: .ingress, backends: backends)
            port.policy.hashesSource = isHashed
            return GatewayTable(uplink: Uplink(number: 0), translatesEgress: true, forwarded: [port])
        }
        var old = table(addresses(2..<500))
        for range in [3..<500, 1..<500, 2..<501] as [Range<UInt32>] {
            var new = table(addresses(range))
            new.keepSlots(of: old)
            #expect((1..<1000).contains(new.transactions(from: old).joined().utf8.count))
            old = new
        }
    }

    @Test func `a task of another version is translated to its own port, on that published port only`() {
        var ports = [8080, 8081].map {
            PublishedPort(
                transport: .tcp, publishedPort: $0, targetPort: 81, mode: .ingress, backends: addresses(1..<4))
        }
        ports[0].otherTargets = [ports[0].backends[1]: 80]
        let text = GatewayTable(uplink: Uplink(number: 0), translatesEgress: true, forwarded: ports).replacement()
            .creation
        let all = ports[0].backends
        #expect(text.contains("meta mark map { 1 : \(all[1]) } : 80\n"))
        #expect(text.contains("meta mark map { 0 : \(all[0]), 2 : \(all[2]) } : 81\n"))
        #expect(text.contains("numgen inc mod 3 map { 0 : \(all[0]), 1 : \(all[1]), 2 : \(all[2]) } : 81\n"))
    }

    @Test func `both tables clear the mark before any rule can end their last chain`() {
        let gateway = GatewayTable(uplink: Uplink(number: 0), translatesEgress: true)
        for table in [gateway.replacement(), BalancerTable(gateway: IPv4Address(9)).replacement()] {
            #expect(table.creation.contains("priority srcnat; policy accept;\n    meta mark set 0\n"))
        }
    }

    @Test func `slots hold exactly the tasks, in whatever order those come`() {
        var random = SeededGenerator(seed: 3)
        var (slots, old): ([IPv4Address], [IPv4Address]) = ([], [])
        for step in 0..<300 {
            var new = (0..<Int.random(in: 0..<30, using: &random)).map { _ in
                IPv4Address(UInt32.random(in: 0..<40, using: &random))
            }
            if step % 3 > 0 { new.sort() }
            (slots, old) = (SlotOrder.rearrange(slots, from: old, to: new), new)
            #expect(slots.sorted() == new.sorted())
        }
    }

    @Test func `an address that two services claim passes to the second when the first goes`() {
        let first = VirtualService(id: "a", virtualIP: IPv4Address(1), backends: addresses(2..<3))
        let second = VirtualService(id: "b", virtualIP: IPv4Address(1), backends: addresses(3..<4))
        var table = BalancerTable(gateway: IPv4Address(9))
        table.setServices([first, second])
        #expect(table.entries.map(\.slots) == [first.backends])
        table.setServices([second])
        #expect(table.entries.map(\.slots) == [second.backends])
    }
}
