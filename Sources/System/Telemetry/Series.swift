import CoreMetrics
import Synchronization

/// The Prometheus type of a metric.
enum MetricKind: Sendable, Equatable {
    case counter, gauge
    /// The upper bounds of the buckets, ascending and without `+Inf`.
    case histogram(bounds: [Double])

    /// Bounds for durations in seconds.
    static let defaultHistogram = histogram(bounds: [0.001, 0.005, 0.025, 0.1, 0.25, 1, 2.5, 10, 60])
}

/// The value of one metric with one set of labels.
final class Series: Sendable {
    struct Sample {
        /// A counter's or gauge's value, or the sum of a histogram's observations.
        var value = 0.0
        /// Observations in each bucket, not cumulative. The last bucket is `+Inf`.
        var buckets: [UInt64] = []
    }

    let name: String
    let kind: MetricKind
    private let state: Mutex<Sample>

    init(name: String, kind: MetricKind) {
        (self.name, self.kind) = (name, kind)
        let count = if case .histogram(let bounds) = kind { bounds.count + 1 } else { 0 }
        state = Mutex(Sample(buckets: Array(repeating: 0, count: count)))
    }

    var sample: Sample { state.withLock { $0 } }
}

extension Series: CounterHandler, FloatingPointCounterHandler, MeterHandler, RecorderHandler, TimerHandler {
    func increment(by amount: Int64) { increment(by: Double(amount)) }

    func increment(by amount: Double) {
        guard amount > 0, amount.isFinite else { return }
        state.withLock { $0.value += amount }
    }

    func decrement(by amount: Double) {
        guard amount > 0, amount.isFinite else { return }
        state.withLock { $0.value -= amount }
    }

    func reset() { set(0.0) }
    func set(_ value: Int64) { set(Double(value)) }
    func set(_ value: Double) { state.withLock { $0.value = value } }
    func record(_ value: Int64) { record(Double(value)) }
    func recordNanoseconds(_ duration: Int64) { record(Double(duration) / 1e9) }

    func record(_ value: Double) {
        guard case .histogram(let bounds) = kind else { return set(value) }
        guard value.isFinite else { return }
        let bucket = bounds.firstIndex { value <= $0 } ?? bounds.count
        state.withLock { sample in
            sample.buckets[bucket] += 1
            sample.value += value
        }
    }
}
