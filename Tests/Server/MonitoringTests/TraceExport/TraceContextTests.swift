import Monitoring
import SwarmCore
import Synchronization
import Testing
import Tracing

@Suite struct TraceContextTests {
    private static let trace = "0af7651916cd43dd8448eb211c80319c"
    private static let span = "00f067aa0ba902b7"

    private struct Headers: Extractor, Injector {
        func extract(key: String, from carrier: [String: String]) -> String? { carrier[key] }
        func inject(_ value: String, forKey key: String, into carrier: inout [String: String]) { carrier[key] = value }
    }

    private func recorded(with sampler: TraceSampler, _ body: (OTLPTracer) -> Void) -> [SpanRecord] {
        final class Spans: Sendable { let all = Mutex<[SpanRecord]>([]) }
        let spans = Spans()
        body(OTLPTracer(sampler: sampler) { span in spans.all.withLock { $0.append(span) } })
        return spans.all.withLock { $0 }
    }

    @Test func `a traceparent is parsed and written back unchanged`() throws {
        let header = "00-\(Self.trace)-\(Self.span)-01"
        let context = try #require(TraceContext(traceParent: header))
        #expect(context.spanID == 0x00f0_67aa_0ba9_02b7 && context.isSampled)
        #expect(context.traceParent == header)
        #expect(TraceContext(traceParent: "00-\(Self.trace)-\(Self.span)-02")?.isSampled == false)
        #expect(TraceContext(traceParent: "01-\(Self.trace)-\(Self.span)-03-more-fields") == context)
    }

    @Test func `a malformed traceparent is rejected`() {
        let (trace, span) = (Self.trace, Self.span)
        let headers: [String] = [
            "", "text", "00-\(trace)-\(span)", "ff-\(trace)-\(span)-01", "00-\(trace)-\(span)-01-more",
            "00-\(trace.uppercased())-\(span)-01", "00-\(trace.dropLast())-\(span)-01", "00-\(trace)-\(span)-+1",
            "00-\(String(repeating: "0", count: 32))-\(span)-01", "00-\(trace)-0000000000000000-01",
        ]
        #expect(headers.filter { TraceContext(traceParent: $0) != nil } == [])
    }

    @Test func `a derived child depends on its parent and its key`() {
        let (one, other) = (
            TraceContext(traceID: 1, spanID: 1, isSampled: true), TraceContext(traceID: 1, spanID: 2, isSampled: true)
        )
        #expect(Set([one, one.child("ab"), one.child("ba"), other.child("ab")]).count == 4)
        #expect(one.child("ab").traceID == 1)
    }

    @Test func `the sampler follows a parent only if it is told to`() {
        let unsampled = TraceContext(traceID: 1, spanID: 1, isSampled: false)
        #expect(!TraceSampler().samples(1, parent: unsampled))
        #expect(TraceSampler(followsParent: false).samples(1, parent: unsampled))
        let ids = (0..<256).map { UInt128($0) << 48 }
        for (ratio, count) in [(0.0, 0), (0.25, 64), (1, 256)] {
            #expect(ids.count { TraceSampler(ratio: ratio).samples($0, parent: nil) } == count)
        }
    }

    @Test func `spans continue an extracted context and nest`() throws {
        var outgoing: [String: String] = [:]
        let spans = recorded(with: TraceSampler(ratio: 0)) { tracer in
            var context = InstrumentationContext.topLevel
            tracer.extract(["traceparent": "00-\(Self.trace)-\(Self.span)-01"], into: &context, using: Headers())
            let outer = tracer.startSpan("outer", context: context)
            tracer.inject(outer.context, into: &outgoing, using: Headers())
            try? tracer.withSpan("inner", context: outer.context) { _ in throw SwarmError(.unknown, "a secret") }
            outer.end()
            outer.end()
            tracer.startSpan("not sampled").end()
        }
        try #require(spans.map(\.name) == ["inner", "outer"])
        #expect(spans.map(\.parentID) == [spans[1].context.spanID, 0x00f0_67aa_0ba9_02b7])
        #expect(outgoing == ["traceparent": spans[1].context.traceParent])
        #expect(spans[0].context.traceParent.contains(Self.trace))
        #expect(spans[0].status == SpanStatus(code: .error))
        #expect(spans[0].events.map(\.attributes) == [["exception.type": "SwarmError"]])
    }
}
