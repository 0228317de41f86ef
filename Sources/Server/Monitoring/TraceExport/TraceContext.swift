import SwarmCore
package import Tracing

/// Identifies a span, as the `traceparent` header of W3C Trace Context does.
package struct TraceContext: Sendable, Hashable {
    package var traceID: UInt128
    package var spanID: UInt64
    package var isSampled: Bool

    package init(traceID: UInt128, spanID: UInt64, isSampled: Bool) {
        (self.traceID, self.spanID, self.isSampled) = (traceID, spanID, isSampled)
    }

    /// Returns nil for a malformed header. A later version may have more fields, which are ignored.
    package init?(traceParent: String) {
        let fields = traceParent.split(separator: "-", maxSplits: 4, omittingEmptySubsequences: false)
        guard fields.count >= 4, let version: UInt8 = Self.parse(fields[0]), version != 0xff,
            version > 0 || fields.count == 4,
            let traceID: UInt128 = Self.parse(fields[1]), traceID != 0,
            let spanID: UInt64 = Self.parse(fields[2]), spanID != 0,
            let flags: UInt8 = Self.parse(fields[3])
        else { return nil }
        self.init(traceID: traceID, spanID: spanID, isSampled: flags & 1 == 1)
    }

    package var traceParent: String { "00-\(Self.hex(traceID))-\(Self.hex(spanID))-\(isSampled ? "01" : "00")" }

    /// A child whose ID follows from this span's ID and `key`, so that several nodes can name it without a message.
    package func child(_ key: String) -> TraceContext {
        var id = spanID
        for byte in key.utf8 {
            // One round of SplitMix64 for each byte.
            id = (id ^ UInt64(byte)) &+ 0x9e37_79b9_7f4a_7c15
            id = (id ^ (id >> 30)) &* 0xbf58_476d_1ce4_e5b9
            id = (id ^ (id >> 27)) &* 0x94d0_49bb_1331_11eb
            id ^= id >> 31
        }
        return TraceContext(traceID: traceID, spanID: max(id, 1), isSampled: isSampled)
    }

    /// Accepts only lowercase hexadecimal digits, and only the type's full width.
    private static func parse<Number: FixedWidthInteger>(_ text: Substring) -> Number? {
        guard text.utf8.count == Number.bitWidth / 4, text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
        else { return nil }
        return Number(text, radix: 16)
    }

    private static func hex<Number: FixedWidthInteger>(_ number: Number) -> String {
        String(number, radix: 16).leftPadded(Number.bitWidth / 4, with: "0")
    }
}

extension InstrumentationContext {
    private enum SpanKey: InstrumentationContextKey { typealias Value = TraceContext }

    /// The span that new spans become children of.
    package var trace: TraceContext? {
        get { self[SpanKey.self] }
        set { self[SpanKey.self] = newValue }
    }

    package init(_ trace: TraceContext?) {
        self = .topLevel
        self.trace = trace
    }
}
