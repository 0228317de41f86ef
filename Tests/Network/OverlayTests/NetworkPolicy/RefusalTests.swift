import Overlay
import SwarmCore
import Testing

struct RefusalTests {
    private func listing(packets: Int) -> String {
        """
        table inet swarm_policy {
        \tset refused_ports4 {
        \t\ttype ipv4_addr . ipv4_addr . inet_proto . inet_service
        \t\tflags dynamic,timeout
        \t\telements = { 10.0.0.4 . 10.0.0.3 . tcp . 5432 counter packets \(packets) bytes 60 expires 9m58s }
        \t}
        }
        table inet swarm_policy {
        \tset refused_pairs6 {
        \t\telements = { fd00::2 . fd00::3 expires 9m counter packets 1 bytes 104,
        \t\t\t     fd00::63 . fd00::3 expires 9m counter packets 2 bytes 208 }
        \t}
        }
        """
    }

    private func tables(_ change: (inout PolicyFixture) -> Void = { _ in }) throws -> PolicyTables {
        var fixture = PolicyFixture.shop()
        fixture.makeDualStack()
        change(&fixture)
        fixture.apply()
        return try #require(fixture.tables)
    }

    @Test func `counters are named by service, and an unknown source by its address`() throws {
        var reader = RefusalReader()
        let refusals = reader.read(listing(packets: 3), try tables())
        #expect(
            refusals.map { "\($0.source) \($0.destination) \($0.stack) \($0.packets) \($0.ports.joined())" } == [
                "shop/web shop/db shop 1 ", "fd00::63 shop/db shop 2 ", "monitoring/prometheus shop/db shop 3 5432/tcp",
            ])
    }

    @Test func `each packet is reported once, also when its counter has started again`() throws {
        var reader = RefusalReader()
        _ = reader.read(listing(packets: 3), try tables())
        #expect(reader.read(listing(packets: 3), try tables()).isEmpty)
        #expect(reader.read(listing(packets: 7), try tables()).map(\.packets) == [4])
        #expect(reader.read(listing(packets: 2), try tables()).map(\.packets) == [2])
    }

    @Test func `a task that ended before the reading keeps its name`() throws {
        let after = try tables { $0.put(4, nil) }
        var reader = RefusalReader()
        reader.remember(after.departed(since: try tables()))
        #expect(reader.read(listing(packets: 1), after).last?.source == "monitoring/prometheus")
    }

    @Test func `the ledger sums each pair and drops the oldest pairs`() {
        func refusal(_ source: Int, port: Int, time: Int) -> Refusal {
            var refusal = Refusal(
                source: "s\(source)", destination: "db", stack: "", packets: 2, ports: ["\(port)/tcp"])
            refusal.lastSeen = Timestamp(nanoseconds: Int64(time))
            return refusal
        }
        var ledger = RefusalLedger()
        ledger.add((0...RefusalLedger.maximumPairs).map { refusal($0, port: 1, time: $0) })
        ledger.add((1...20).map { refusal(1, port: $0, time: 5000) })
        #expect(ledger.refusals.count == RefusalLedger.maximumPairs)
        let first = ledger.refusals.first
        #expect(first?.source == "s1" && first?.packets == 42 && first?.ports.count == Refusal.maximumPorts)
    }
}
