/// Decodes what a WebSocket client sends (RFC 6455) as a stream of bytes, without waiting for the end of a frame.
///
/// NIO's decoder needs a channel pipeline and buffers whole frames.
package struct WebSocketDecoder: Sendable {
    package enum Event: Sendable, Equatable {
        case data([UInt8])
        case ping([UInt8])
        case close
        /// The client broke the protocol. No event follows.
        case invalid
    }

    private struct Frame {
        var opcode: UInt8
        var mask: [UInt8]
        var remaining: UInt64
        var position = 0
        var control: [UInt8] = []
    }

    private var header: [UInt8] = []
    private var frame: Frame?
    private var isFinished = false

    package init() {}

    package mutating func receive(_ bytes: [UInt8]) -> [Event] {
        var (rest, events) = (bytes[...], [Event]())
        while !isFinished, !rest.isEmpty || frame?.remaining == 0 {
            guard var current = frame else {
                header.append(rest.removeFirst())
                if !readHeader() {
                    isFinished = true
                    events.append(.invalid)
                }
                continue
            }
            let count = Int(min(current.remaining, UInt64(rest.count)))
            let payload = rest.prefix(count).enumerated().map { $1 ^ current.mask[(current.position + $0) % 4] }
            rest = rest.dropFirst(count)
            current.position = (current.position + count) % 4
            current.remaining -= UInt64(count)
            if current.opcode >= 8 { current.control += payload } else if count > 0 { events.append(.data(payload)) }
            frame = current.remaining == 0 ? nil : current
            if frame == nil, current.opcode == 9 { events.append(.ping(current.control)) }
            if frame == nil, current.opcode == 8 {
                isFinished = true
                events.append(.close)
            }
        }
        return events
    }

    /// Begins a frame once its header is complete. Returns false if the header is invalid.
    private mutating func readHeader() -> Bool {
        guard header.count >= 2 else { return true }
        let (opcode, length) = (header[0] & 0x0F, header[1] & 0x7F)
        let (isMasked, isFinal, hasExtension) = (header[1] & 0x80 != 0, header[0] & 0x80 != 0, header[0] & 0x70 != 0)
        let isValid = opcode <= 2 || ((8...10).contains(opcode) && isFinal && length <= 125)
        guard isMasked, !hasExtension, isValid else { return false }
        let extra = length == 127 ? 8 : length == 126 ? 2 : 0
        guard header.count == 6 + extra else { return true }
        let total = extra == 0 ? UInt64(length) : header[2..<2 + extra].reduce(0) { $0 << 8 | UInt64($1) }
        frame = Frame(opcode: opcode, mask: Array(header.suffix(4)), remaining: total)
        header = []
        return true
    }
}
