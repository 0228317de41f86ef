import CoreMetrics
import Telemetry
import Testing

@Suite struct PrometheusRegistryTests {
    private let registry = PrometheusRegistry()

    private func lines(_ prefix: String) -> [String] {
        registry.render().split(separator: "\n").filter { $0.hasPrefix(prefix) }.map(String.init)
    }

    @Test func `instruments with the same name and labels share a series`() {
        Counter("jobs_total", help: "Jobs.", labels: [("b", "2"), ("a", "1")], registry: registry).increment()
        Counter("jobs_total", help: "Jobs.", labels: [("a", "1"), ("b", "2")], registry: registry).increment(by: 2)
        #expect(
            registry.render().hasPrefix(
                "# HELP jobs_total Jobs.\n# TYPE jobs_total counter\njobs_total{a=\"1\",b=\"2\"} 3\n")
        )
    }

    @Test func `a gauge goes both ways and a counter only up`() {
        let gauge = Meter("depth", help: "Depth.", registry: registry)
        gauge.set(5)
        gauge.decrement(by: 1.5)
        Counter("done_total", help: "Done.", registry: registry).increment(by: -1)
        #expect(lines("d") == ["depth 3.5", "done_total 0"])
    }

    @Test func `buckets are cumulative and include their upper bound`() {
        let sizes = Recorder("size", help: "Size.", buckets: [10, 1], registry: registry)
        for value in [1, 2, 10, 50, Double.nan] { sizes.record(value) }
        #expect(
            lines("size") == [
                #"size_bucket{le="1"} 1"#, #"size_bucket{le="10"} 3"#, #"size_bucket{le="+Inf"} 4"#, "size_sum 63",
                "size_count 4",
            ])
    }

    @Test func `timers report seconds`() {
        Timer("wait_seconds", help: "Wait.", registry: registry).record(.milliseconds(1500))
        #expect(lines("wait_seconds_sum") == ["wait_seconds_sum 1.5"])
    }

    @Test func `values and help are escaped, and names are made valid`() {
        Counter("1a.b", help: "x\\y\n\"z\"", labels: [("k-1", "a\"b\\c\r\nd")], registry: registry).increment()
        #expect(
            registry.render().hasPrefix(
                "# HELP _1a_b x\\\\y\\n\"z\"\n# TYPE _1a_b counter\n_1a_b{k_1=\"a\\\"b\\\\c\r\\nd\"} 1\n"))
    }

    @Test func `series beyond the limit are dropped and counted, and destroying one makes room`() {
        func counter(_ number: Int) -> Counter {
            Counter("many_total", help: "Many.", labels: [("n", "\(number)")], registry: registry)
        }
        let limit = PrometheusRegistry.maximumSeriesPerMetric
        for number in 0..<limit + 3 { counter(number).increment() }
        #expect(lines("many_total").count == limit)
        #expect(lines("swarmd_metrics_dropped_total") == ["swarmd_metrics_dropped_total 3"])
        counter(0).destroy()
        counter(-1).increment()
        #expect(lines("many_total{n=\"-1\"}").count == 1 && lines("many_total{n=\"0\"}").isEmpty)
    }

    @Test func `a name keeps its first type`() {
        Counter(label: "thing", factory: registry).increment()
        Gauge(label: "thing", factory: registry).record(7)
        #expect(lines("thing") == ["thing 1"])
    }

    @Test func `concurrent increments are not lost`() async {
        await withDiscardingTaskGroup { group in
            for _ in 0..<8 {
                group.addTask {
                    for _ in 0..<500 { Counter("n_total", help: "N.", registry: registry).increment() }
                }
            }
        }
        #expect(lines("n_total") == ["n_total 4000"])
    }
}
