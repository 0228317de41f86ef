import FoundationEssentials
import Logging
import OTLPMessages
import SwarmCore
import SwiftProtobuf
import Synchronization
import Telemetry
import Testing

@testable import Monitoring

@Suite(.timeLimit(.minutes(1))) struct SpanExporterTests {
    /// Gives the prepared responses, and then accepts everything.
    private final class Collector: Sendable {
        let registry = PrometheusRegistry()
        let requests = Mutex<[[UInt8]]>([])
        let delays = Mutex<[Duration]>([])
        private let responses: [CollectorResponse]

        init(_ responses: [CollectorResponse] = []) { self.responses = responses }

        func exporter(send: SpanExporter.Send? = nil) -> SpanExporter {
            var logger = Logger(label: "test")
            logger.logLevel = .critical
            return SpanExporter(
                resource: ["service.name": "swarmd"], registry: registry, logger: logger,
                sleep: { delay in self.delays.withLock { $0.append(delay) } }, send: send ?? { self.respond(to: $0) })
        }

        private func respond(to body: [UInt8]) -> CollectorResponse {
            requests.withLock { requests in
                requests.append(body)
                return responses.dropFirst(requests.count - 1).first ?? .answered(status: 200)
            }
        }

        func export(_ count: Int) async {
            let exporter = exporter()
            for _ in 0..<count { exporter.add(SpanExporterTests.span) }
            await exporter.finish(within: .zero)
            await exporter.run()
        }

        /// The exported spans, and the dropped ones by reason.
        var counts: [String: Int] {
            let lines = registry.render().split(separator: "\n").filter { $0.hasPrefix("swarmd_trace_spans") }
            var counts: [String: Int] = [:]
            for name in ["exported", "queue_full", "rejected", "unavailable"] {
                let value = lines.first { $0.contains(name) }?.split(separator: " ").last.flatMap { Int($0) }
                counts[name] = value == 0 ? nil : value
            }
            return counts
        }
    }

    private static let span = SpanRecord(
        "work", TraceContext(traceID: 1, spanID: 0x0203, isSampled: true), parent: nil, from: Timestamp(nanoseconds: 5),
        to: Timestamp(nanoseconds: 4), error: String(repeating: "x", count: 5000))

    private func spans(in body: [UInt8]) throws -> [OTLPSpan] {
        try OTLPExportTraceServiceRequest(serializedBytes: body).resourceSpans.flatMap(\.scopeSpans).flatMap(\.spans)
    }

    @Test func `a span is encoded with big-endian IDs, no negative duration and a bounded message`() throws {
        let span = try #require(try spans(in: OTLPEncoder(resource: [:]).encode([Self.span])).first)
        #expect(Array(span.spanID) == [0, 0, 0, 0, 0, 0, 2, 3] && span.traceID.count == 16 && span.traceID.last == 1)
        #expect(span.parentSpanID.isEmpty && span.endTimeUnixNano == 5)
        #expect(span.status.code == .error && span.status.message.count == OTLPEncoder.textBytesMax)
    }

    @Test func `a full queue drops new spans and is sent in batches`() async throws {
        let collector = Collector()
        await collector.export(SpanExporter.queueMax + 7)
        #expect(try collector.requests.withLock { $0 }.map { try spans(in: $0).count } == [512, 512, 512, 512])
        #expect(collector.counts == ["exported": 2048, "queue_full": 7])
    }

    @Test func `a batch is sent again after temporary failures`() async {
        let collector = Collector([.unreachable("refused"), .answered(status: 429, retryAfter: .seconds(30))])
        await collector.export(3)
        let requests = collector.requests.withLock { $0 }
        #expect(requests.count == 3 && Set(requests).count == 1)
        #expect(collector.delays.withLock { $0.last } == .seconds(30))
        #expect(collector.counts == ["exported": 3])
    }

    @Test func `a batch is dropped after the last attempt and the next one is sent`() async {
        let collector = Collector(Array(repeating: .answered(status: 503), count: ExportRetry.attemptsMax))
        await collector.export(SpanExporter.batchMax + 1)
        #expect(collector.counts == ["unavailable": 512, "exported": 1])
    }

    @Test(arguments: [301, 400, 401, 413, 500] as [UInt])
    func `other statuses are not retried`(status: UInt) async {
        let collector = Collector([.answered(status: status)])
        await collector.export(2)
        #expect(collector.counts == ["rejected": 2])
    }

    @Test func `a partial success is counted and not retried`() async throws {
        var answer = OTLPExportTraceServiceResponse()
        answer.partialSuccess.rejectedSpans = 2
        let collector = Collector([.answered(status: 200, body: try answer.serializedBytes())])
        await collector.export(5)
        #expect(collector.counts == ["exported": 3, "rejected": 2])
    }

    @Test func `the delay doubles, has jitter and follows Retry-After up to a limit`() {
        func delay(_ attempt: Int, jitter: Double = 0.5, retryAfter: Duration? = nil) -> Duration? {
            ExportRetry.delay(after: .answered(status: 502, retryAfter: retryAfter), attempt: attempt, jitter: jitter)
        }
        #expect((1...5).map { delay($0)?.components.seconds } == [1, 2, 4, 8, nil])
        #expect(delay(2, jitter: 0) == .seconds(1) && delay(2, jitter: 1) == .seconds(3))
        #expect(delay(1, retryAfter: .seconds(86_400)) == ExportRetry.retryAfterMax)
    }

    @Test func `shutdown sends the queued spans`() async {
        let collector = Collector()
        let exporter = collector.exporter()
        exporter.add(Self.span)
        Task { await exporter.run() }
        await exporter.finish(within: .seconds(3600))
        #expect(collector.counts == ["exported": 1])
    }

    @Test func `shutdown does not wait for a collector that never answers`() async {
        let collector = Collector()
        let exporter = collector.exporter { _ in
            try? await Task.sleep(for: .seconds(3600))
            return .unreachable("cancelled")
        }
        exporter.add(Self.span)
        let running = Task { await exporter.run() }
        await exporter.finish(within: .milliseconds(1))
        #expect(collector.counts == [:])
        running.cancel()
    }
}
