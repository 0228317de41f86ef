package import CoreMetrics

// swift-metrics has no help texts. These initializers add one, so that a metric is a single line:
//
//     Counter("swarmd_widgets_total", help: "Widgets made.").increment()
//
// Each call looks its series up in the registry. On a hot path, keep the instrument in a `static let`.

extension Counter {
    package convenience init(
        _ name: String, help: String, labels: [(String, String)] = [], registry: PrometheusRegistry = .shared
    ) {
        let series = registry.series(name, .counter, labels: labels, help: help)
        self.init(label: name, dimensions: labels, handler: series, factory: registry)
    }
}

extension Meter {
    /// A Prometheus gauge.
    package convenience init(
        _ name: String, help: String, labels: [(String, String)] = [], registry: PrometheusRegistry = .shared
    ) {
        let series = registry.series(name, .gauge, labels: labels, help: help)
        self.init(label: name, dimensions: labels, handler: series, factory: registry)
    }
}

extension Recorder {
    /// A Prometheus histogram whose buckets have these upper bounds.
    package convenience init(
        _ name: String, help: String, buckets: [Double], labels: [(String, String)] = [],
        registry: PrometheusRegistry = .shared
    ) {
        let series = registry.series(name, .histogram(bounds: buckets.sorted()), labels: labels, help: help)
        self.init(label: name, dimensions: labels, aggregate: true, handler: series, factory: registry)
    }
}

extension Timer {
    /// A Prometheus histogram of seconds.
    package convenience init(
        _ name: String, help: String, labels: [(String, String)] = [], registry: PrometheusRegistry = .shared
    ) {
        let series = registry.series(name, .defaultHistogram, labels: labels, help: help)
        self.init(label: name, dimensions: labels, handler: series, factory: registry)
    }

    package func record(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        recordNanoseconds(Int128(seconds) * 1_000_000_000 + Int128(attoseconds / 1_000_000_000))
    }
}
