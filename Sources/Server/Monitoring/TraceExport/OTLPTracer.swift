import SwarmCore
import Synchronization
package import Tracing

/// A tracer that samples spans, reads and writes `traceparent`, and passes finished spans to an exporter.
///
/// swarmd passes it to its parts and never installs it in `InstrumentationSystem`. Libraries that trace by themselves,
/// such as the HTTP client, would otherwise trace the exporter's requests and send `traceparent` to registries.
package struct OTLPTracer: Tracer {
    private static let header = "traceparent"

    private let sampler: TraceSampler
    private let export: @Sendable (SpanRecord) -> Void

    /// `export` must not block.
    package init(sampler: TraceSampler, export: @escaping @Sendable (SpanRecord) -> Void) {
        (self.sampler, self.export) = (sampler, export)
    }

    package func startSpan<Time: TracerInstant>(
        _ operationName: String, context: @autoclosure () -> InstrumentationContext, ofKind kind: SpanKind,
        at instant: @autoclosure () -> Time, function: String, file fileID: String, line: UInt
    ) -> ActiveSpan {
        var context = context()
        let parent = context.trace
        let traceID = parent?.traceID ?? .random(in: 1...UInt128.max)
        let own = TraceContext(
            traceID: traceID, spanID: .random(in: 1...UInt64.max), isSampled: sampler.samples(traceID, parent: parent))
        context.trace = own
        guard own.isSampled else { return ActiveSpan(nil, context, export) }
        let now = Timestamp(nanosecondsSinceEpoch: instant().nanosecondsSinceEpoch)
        var record = SpanRecord(operationName, own, parent: parent, from: now, to: now)
        record.kind = kind
        return ActiveSpan(record, context, export)
    }

    /// Exports a span of a sampled trace that was assembled after its work was done.
    package func record(_ span: SpanRecord) {
        if sampler.samples(span.context.traceID, parent: span.context) { export(span) }
    }

    package func extract<Carrier, Extract: Extractor>(
        _ carrier: Carrier, into context: inout InstrumentationContext, using extractor: Extract
    ) where Extract.Carrier == Carrier {
        guard let header = extractor.extract(key: Self.header, from: carrier) else { return }
        context.trace = TraceContext(traceParent: header) ?? context.trace
    }

    package func inject<Carrier, Inject: Injector>(
        _ context: InstrumentationContext, into carrier: inout Carrier, using injector: Inject
    ) where Inject.Carrier == Carrier {
        if let trace = context.trace { injector.inject(trace.traceParent, forKey: Self.header, into: &carrier) }
    }

    /// The exporter sends each span within its batch delay, so there is nothing to force.
    package func forceFlush() {}
}

/// A span between its start and its end.
package final class ActiveSpan: Tracing.Span {
    /// The limit for events, and for links.
    private static let itemsMax = 16

    package let context: InstrumentationContext
    /// Nil if the span is not sampled, or has ended.
    private let record: Mutex<SpanRecord?>
    private let export: @Sendable (SpanRecord) -> Void

    fileprivate init(
        _ record: SpanRecord?, _ context: InstrumentationContext, _ export: @escaping @Sendable (SpanRecord) -> Void
    ) {
        self.record = Mutex(record)
        self.context = context
        self.export = export
    }

    package var isRecording: Bool { record.withLock { $0 != nil } }

    package var operationName: String {
        get { record.withLock { $0?.name ?? "" } }
        set { record.withLock { $0?.name = newValue } }
    }

    package var attributes: SpanAttributes {
        get { record.withLock { $0?.attributes ?? [:] } }
        set { record.withLock { $0?.attributes = newValue } }
    }

    package func setStatus(_ status: SpanStatus) { record.withLock { $0?.status = status } }

    package func addEvent(_ event: SpanEvent) {
        record.withLock { if $0?.events.count != Self.itemsMax { $0?.events.append(event) } }
    }

    package func addLink(_ link: SpanLink) {
        record.withLock { if $0?.links.count != Self.itemsMax { $0?.links.append(link) } }
    }

    /// Records only the error's type, because its text may hold a secret. ``setStatus(_:)`` takes a message.
    package func recordError<Time: TracerInstant>(
        _ error: any Error, attributes: SpanAttributes, at instant: @autoclosure () -> Time
    ) {
        var attributes = attributes
        attributes["exception.type"] = "\(type(of: error))"
        addEvent(SpanEvent(name: "exception", at: instant(), attributes: attributes))
    }

    package func end<Time: TracerInstant>(at instant: @autoclosure () -> Time) {
        guard var finished = record.withLock({ $0.take() }) else { return }
        finished.end = Timestamp(nanosecondsSinceEpoch: instant().nanosecondsSinceEpoch)
        export(finished)
    }
}
