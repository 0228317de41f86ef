import FoundationEssentials
import OTLPMessages
import SwarmCore
import SwiftProtobuf
import Tracing

/// Encodes spans as the body of an OTLP request.
struct OTLPEncoder: Sendable {
    /// Longer names, values and messages are cut.
    static let textBytesMax = 1024

    private var resource = OTLPResource()

    /// `resource` describes the process that made the spans.
    init(resource: [String: String]) {
        self.resource.attributes = Self.pairs(SpanAttributes(resource.mapValues(SpanAttribute.string)))
    }

    func encode(_ spans: [SpanRecord]) throws -> [UInt8] {
        var scope = OTLPScopeSpans()
        scope.scope.name = "swarmd"
        scope.spans = spans.map(Self.message)
        var group = OTLPResourceSpans()
        (group.resource, group.scopeSpans) = (resource, [scope])
        var request = OTLPExportTraceServiceRequest()
        request.resourceSpans = [group]
        return try request.serializedBytes()
    }

    /// How many spans a collector rejected although it answered with success, and why.
    static func rejected(in response: [UInt8]) -> (count: Int, reason: String) {
        guard let partial = (try? OTLPExportTraceServiceResponse(serializedBytes: response))?.partialSuccess
        else { return (0, "") }
        return (Int(max(0, partial.rejectedSpans)), cut(partial.errorMessage))
    }

    private static func message(_ record: SpanRecord) -> OTLPSpan {
        var span = OTLPSpan()
        span.traceID = bytes(record.context.traceID)
        span.spanID = bytes(record.context.spanID)
        if let parent = record.parentID { span.parentSpanID = bytes(parent) }
        span.name = cut(record.name)
        span.kind = kind(record.kind)
        span.startTimeUnixNano = UInt64(clamping: record.start.nanoseconds)
        // The start may come from another node's clock, or from before this one was set back.
        span.endTimeUnixNano = UInt64(clamping: max(record.start, record.end).nanoseconds)
        span.attributes = pairs(record.attributes)
        span.events = record.events.map { source in
            var event = OTLPSpan.Event()
            (event.name, event.timeUnixNano) = (cut(source.name), source.nanosecondsSinceEpoch)
            event.attributes = pairs(source.attributes)
            return event
        }
        span.links = record.links.compactMap { source in
            guard let target = source.context.trace else { return nil }
            var link = OTLPSpan.Link()
            (link.traceID, link.spanID) = (bytes(target.traceID), bytes(target.spanID))
            link.attributes = pairs(source.attributes)
            return link
        }
        if let status = record.status {
            span.status.code = status.code == .error ? .error : .ok
            span.status.message = cut(status.message ?? "")
        }
        return span
    }

    private static func kind(_ kind: SpanKind) -> OTLPSpanKind {
        switch kind {
        case .server: .server
        case .client: .client
        case .producer: .producer
        case .consumer: .consumer
        case .internal: .internal
        }
    }

    private static func pairs(_ attributes: SpanAttributes) -> [OTLPKeyValue] {
        var pairs: [OTLPKeyValue] = []
        // `SpanAttributes` is not a sequence.
        // swift-format-ignore: ReplaceForEachWithForLoop
        attributes.forEach { key, attribute in
            var pair = OTLPKeyValue()
            (pair.key, pair.value) = (key, value(attribute))
            pairs.append(pair)
        }
        return pairs.sorted { $0.key < $1.key }
    }

    private static func value(_ attribute: SpanAttribute) -> OTLPAnyValue {
        var result = OTLPAnyValue()
        switch attribute {
        case .string(let text): result.stringValue = cut(text)
        case .stringConvertible(let item): result.stringValue = cut(item.description)
        case .int32(let number): result.intValue = Int64(number)
        case .int64(let number): result.intValue = number
        case .double(let number): result.doubleValue = number
        case .bool(let flag): result.boolValue = flag
        case .stringArray(let items): result.arrayValue.values = items.map { value(.string($0)) }
        case .stringConvertibleArray(let items): result.arrayValue.values = items.map { value(.stringConvertible($0)) }
        case .int32Array(let items): result.arrayValue.values = items.map { value(.int32($0)) }
        case .int64Array(let items): result.arrayValue.values = items.map { value(.int64($0)) }
        case .doubleArray(let items): result.arrayValue.values = items.map { value(.double($0)) }
        case .boolArray(let items): result.arrayValue.values = items.map { value(.bool($0)) }
        default: break
        }
        return result
    }

    private static func cut(_ text: String) -> String {
        text.utf8.count <= textBytesMax ? text : String(decoding: text.utf8.prefix(textBytesMax), as: UTF8.self)
    }

    /// Most significant byte first.
    private static func bytes<Number: FixedWidthInteger>(_ number: Number) -> Data {
        Data(stride(from: Number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) })
    }
}
