import SwarmCore
import Telemetry
import Testing

@testable import SwarmDaemon

@Suite struct RefusalCountersTests {
    @Test func `pairs without refusals make room for new ones`() {
        let registry = PrometheusRegistry()
        var counters = RefusalCounters(registry: registry)
        for number in 0...RefusalCounters.maximumPairs { counters.add(1, from: "old\(number)", to: "db", at: .zero) }
        #expect(registry.render().contains("(other)"))
        counters.add(1, from: "old0", to: "db", at: .zero + .seconds(60))
        let later: Instant = .zero + RefusalCounters.idleLifetime
        counters.removeIdle(at: later)
        counters.add(1, from: "new", to: "db", at: later)
        let series = registry.render().split(separator: "\n").filter { $0.hasPrefix("swarmd_policy") }
        #expect(series.map { $0.split(separator: "source=").last } == [#""new"} 1"#, #""old0"} 2"#])
    }
}
