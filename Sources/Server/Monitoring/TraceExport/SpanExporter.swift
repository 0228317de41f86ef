import CoreMetrics
package import Logging
package import SwarmCore
import Synchronization
import Telemetry

/// Sends spans to a collector in batches, from a bounded queue. Adding a span never waits for the collector.
package final class SpanExporter: Sendable {
    static let queueMax = 2048
    static let batchMax = 512
    /// How long the first span of a batch waits for more.
    static let batchDelay: Duration = .milliseconds(250)

    typealias Send = @Sendable ([UInt8]) async -> CollectorResponse
    typealias Sleep = @Sendable (Duration) async -> Void

    private struct State {
        var queue: [SpanRecord] = []
        /// Whether the last request failed.
        var isFailing = false
    }

    private let state = Mutex(State())
    private let wakeups = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    /// Finishes when ``run()`` returns, or when ``finish(within:)`` stops waiting for that.
    private let completion = AsyncStream<Never>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let encoder: OTLPEncoder
    private let send: Send
    private let sleep: Sleep
    private let logger: Logger
    private let exported: Counter
    private let dropped: (queueFull: Counter, rejected: Counter, unavailable: Counter)

    /// `resource` has the attributes of this process. Those of `settings` take precedence.
    package convenience init(
        _ settings: TraceSettings, url: CollectorURL, resource: [String: String], logger: Logger
    ) throws(SwarmError) {
        let client = try CollectorClient(settings, url: url)
        var logger = logger
        logger[metadataKey: "collector"] = "\(url.origin)"
        self.init(
            resource: resource.merging(settings.resource) { _, configured in configured }, registry: .shared,
            logger: logger, sleep: { try? await Task.sleep(for: $0) }, send: client.send)
    }

    init(
        resource: [String: String], registry: PrometheusRegistry, logger: Logger, sleep: @escaping Sleep,
        send: @escaping Send
    ) {
        (encoder, self.logger, self.sleep, self.send) = (OTLPEncoder(resource: resource), logger, sleep, send)
        exported = Counter(
            "swarmd_trace_spans_exported_total", help: "Spans that the collector accepted.", registry: registry)
        func counter(_ reason: String) -> Counter {
            Counter(
                "swarmd_trace_spans_dropped_total", help: "Spans that were lost.", labels: [("reason", reason)],
                registry: registry)
        }
        dropped = (counter("queue_full"), counter("rejected"), counter("unavailable"))
    }

    /// Drops the span if the queue is full.
    package func add(_ span: SpanRecord) {
        let position: Int? = state.withLock { state in
            guard state.queue.count < Self.queueMax else { return nil }
            state.queue.append(span)
            return state.queue.count
        }
        guard let position else { return dropped.queueFull.increment() }
        if position == 1 { wakeups.continuation.yield() }
    }

    /// Sends spans until ``finish(within:)`` is called and the queue is empty.
    package func run() async {
        for await _ in wakeups.stream {
            await sleep(Self.batchDelay)
            while !Task.isCancelled, let batch = takeBatch() { await deliver(batch) }
        }
        completion.continuation.finish()
    }

    /// Waits for the queued spans to be sent. It does not wait for a collector that is already failing.
    package func finish(within limit: Duration) async {
        wakeups.continuation.finish()
        guard !state.withLock({ $0.isFailing }) else { return }
        let timer = Task {
            try? await Task.sleep(for: limit)
            completion.continuation.finish()
        }
        for await _ in completion.stream {}
        timer.cancel()
    }

    private func takeBatch() -> [SpanRecord]? {
        state.withLock { state in
            let batch = Array(state.queue.prefix(Self.batchMax))
            state.queue = Array(state.queue.dropFirst(batch.count))
            return batch.isEmpty ? nil : batch
        }
    }

    private func deliver(_ batch: [SpanRecord]) async {
        guard let body = try? encoder.encode(batch) else { return dropped.rejected.increment(by: batch.count) }
        for attempt in 1...ExportRetry.attemptsMax {
            let response = await send(body)
            if case .answered(_, _, let answer) = response, response.failure == nil {
                return count(batch.count, acceptedWith: answer)
            }
            report(response.failure)
            guard !Task.isCancelled,
                let delay = ExportRetry.delay(after: response, attempt: attempt, jitter: .random(in: 0...1))
            else { return (response.isRetryable ? dropped.unavailable : dropped.rejected).increment(by: batch.count) }
            await sleep(delay)
        }
    }

    private func count(_ spans: Int, acceptedWith answer: [UInt8]) {
        let partial = OTLPEncoder.rejected(in: answer)
        let rejected = min(partial.count, spans)
        exported.increment(by: spans - rejected)
        dropped.rejected.increment(by: rejected)
        report(rejected == 0 ? nil : "the collector rejected \(rejected) of \(spans) spans: \(partial.reason)")
    }

    /// Logs the first failure, and the first success after it.
    private func report(_ failure: String?) {
        let wasFailing = state.withLock { exchange(&$0.isFailing, with: failure != nil) }
        if let failure, !wasFailing {
            logger.warning(
                "failed to export spans; check the collector and --otlp-endpoint", metadata: ["error": "\(failure)"])
        } else if failure == nil, wasFailing {
            logger.info("the collector accepts spans again")
        }
    }
}
