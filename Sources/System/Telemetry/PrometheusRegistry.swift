package import CoreMetrics
import Synchronization

/// A swift-metrics back end that keeps every series in memory and renders them for Prometheus.
package final class PrometheusRegistry: Sendable {
    package static let shared = PrometheusRegistry()

    /// The most label combinations of one metric. The limit is for each metric, so that one cannot crowd out others.
    package static let maximumSeriesPerMetric = 1000

    private struct Family {
        let kind: MetricKind
        var help: String?
        /// By the names and values of the labels, in turn.
        var series: [[String]: Series] = [:]
    }

    private let families = Mutex<[String: Family]>([:])
    private let dropped = Series(name: "swarmd_metrics_dropped_total", kind: .counter)

    package init() {}

    /// Makes the shared registry the back end of instruments that name none, such as those of libraries. Call it once.
    package static func bootstrap() { MetricsSystem.bootstrap(shared) }

    /// Finds or creates a series. Beyond the limit, or if the name has another kind, the result is not exported.
    func series(_ name: String, _ kind: MetricKind, labels: [(String, String)], help: String? = nil) -> Series {
        var key: [String] = []
        key.reserveCapacity(2 * labels.count)
        for (label, value) in labels.sorted(by: { $0.0 < $1.0 }) {
            key.append(label)
            key.append(value)
        }
        return families.withLock { families in
            if let known = families[name]?.series[key], known.kind == kind { return known }
            let series = Series(name: name, kind: kind)
            var family = families.removeValue(forKey: name) ?? Family(kind: kind)
            defer { families[name] = family }
            guard family.kind == kind, family.series.count < Self.maximumSeriesPerMetric else {
                dropped.increment(by: 1.0)
                return series
            }
            family.help = family.help ?? help
            family.series[key] = series
            return series
        }
    }

    /// All metrics in Prometheus' text format, version 0.0.4.
    package func render() -> String {
        var page = MetricsPage()
        add(to: &page)
        return page.text
    }

    package func add(to page: inout MetricsPage) {
        for (name, family) in families.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            let help = family.help ?? name
            for (key, series) in family.series.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
                let labels = LabelSet(stride(from: 0, to: key.count, by: 2).map { (key[$0], key[$0 + 1]) })
                let sample = series.sample
                switch family.kind {
                case .counter: page.counter(name, help, sample.value, labels)
                case .gauge: page.gauge(name, help, sample.value, labels)
                case .histogram(let bounds):
                    page.histogram(name, help, bounds: bounds, counts: sample.buckets, sum: sample.value, labels)
                }
            }
        }
        page.counter(
            dropped.name, "Series that were refused, because of the limit or a name conflict.", dropped.sample.value)
    }

    private func remove(_ handler: AnyObject) {
        guard let series = handler as? Series else { return }
        families.withLock { families in
            guard let key = families[series.name]?.series.first(where: { $0.value === series })?.key else { return }
            families[series.name]?.series[key] = nil
        }
    }
}

extension PrometheusRegistry: MetricsFactory {
    package func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
        series(label, .counter, labels: dimensions)
    }

    package func makeFloatingPointCounter(
        label: String, dimensions: [(String, String)]
    ) -> any FloatingPointCounterHandler {
        series(label, .counter, labels: dimensions)
    }

    package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
        series(label, .gauge, labels: dimensions)
    }

    package func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool) -> any RecorderHandler {
        series(label, aggregate ? .defaultHistogram : .gauge, labels: dimensions)
    }

    package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        series(label, .defaultHistogram, labels: dimensions)
    }

    package func destroyCounter(_ handler: any CounterHandler) { remove(handler) }
    package func destroyFloatingPointCounter(_ handler: any FloatingPointCounterHandler) { remove(handler) }
    package func destroyMeter(_ handler: any MeterHandler) { remove(handler) }
    package func destroyRecorder(_ handler: any RecorderHandler) { remove(handler) }
    package func destroyTimer(_ handler: any TimerHandler) { remove(handler) }
}
