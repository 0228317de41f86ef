import DNSServer
import Telemetry

/// The metrics of the containers' DNS server.
enum DNSMetrics {
    static func add(_ counters: QueryCounts, to page: inout MetricsPage) {
        let bounds = QueryStatistics.boundsInNanoseconds.map { Double($0) / 1e9 }
        for (source, statistics) in [("local", counters.local), ("upstream", counters.upstream)] {
            for (result, count) in zip(QueryStatistics.results, statistics.resultCounts) {
                page.counter(
                    "swarmd_dns_queries_total", "DNS queries by response code.", count,
                    ["result": result, "source": source])
            }
            page.histogram(
                "swarmd_dns_query_duration_seconds", "Time from reading a DNS query to its response.", bounds: bounds,
                counts: statistics.durationCounts, sum: Double(statistics.totalNanoseconds) / 1e9, ["source": source])
        }
        page.counter("swarmd_dns_malformed_queries_total", "DNS queries that could not be read.", counters.malformed)
    }
}
