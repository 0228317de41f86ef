package import SwarmCore
package import Tracing

/// A span's data.
package struct SpanRecord: Sendable {
    package var name: String
    package var context: TraceContext
    package var parentID: UInt64?
    package var kind = SpanKind.internal
    package var start: Timestamp
    package var end: Timestamp
    package var attributes: SpanAttributes
    package var status: SpanStatus?
    package var events: [SpanEvent] = []
    package var links: [SpanLink] = []

    package init(
        _ name: String, _ context: TraceContext, parent: TraceContext?, from start: Timestamp, to end: Timestamp,
        attributes: SpanAttributes = [:], error: String? = nil
    ) {
        (self.name, self.context, parentID) = (name, context, parent?.spanID)
        (self.start, self.end, self.attributes) = (start, end, attributes)
        status = error.map { SpanStatus(code: .error, message: $0) }
    }
}

extension Timestamp {
    init(nanosecondsSinceEpoch: UInt64) { self.init(nanoseconds: Int64(clamping: nanosecondsSinceEpoch)) }
}
