import NIOCore

/// The lines that one client has not been sent yet. A client that falls too far behind gets a snapshot instead.
struct Backlog: Sendable {
    static let maximumLines = 64
    static let maximumBytes = 1 << 20

    private var lines: [ByteBuffer] = []
    private var bytes = 0
    private var needsSnapshot = true

    mutating func append(_ line: ByteBuffer) {
        guard !needsSnapshot else { return }
        lines.append(line)
        bytes += line.readableBytes
        if lines.count > Self.maximumLines || bytes > Self.maximumBytes { self = Backlog() }
    }

    /// Empties the backlog. Nil means that the client needs a snapshot of this moment.
    mutating func take() -> [ByteBuffer]? {
        defer { (lines, bytes, needsSnapshot) = ([], 0, false) }
        return needsSnapshot ? nil : lines
    }
}
