import BuildPlanning
import LibCrypto
import SwarmCore

/// Turns a build's progress into what BuildKit's clients draw: one vertex for each step, one after another.
struct ProgressVertices {
    /// Clients that run several builds tell their vertices apart by digest.
    private let seed: String
    private var count: Int = 0
    private var current: WireStatus.Vertex?

    /// `seed` is 24 bytes.
    init(seed: [UInt8]) { self.seed = Hexadecimal.encode(seed) }

    mutating func status(of progress: BuildProgress, at time: Timestamp) -> WireStatus {
        var status = WireStatus()
        let vertex: String = current?.digest ?? ""
        switch progress {
        case .step(let title):
            status = end(failure: nil, at: time)
            count += 1
            let number = String(count, radix: 16)
            var next = WireStatus.Vertex()
            next.digest = "sha256:" + seed + String(repeating: "0", count: 16 - number.count) + number
            (next.name, next.started) = (String(title.prefix { !$0.isNewline }), WireTime(time))
            current = next
            status.vertexes.append(next)
        case .layer(_, let isCached): current?.isCached = isCached
        case .output(let text):
            status.logs = [
                .with { ($0.vertex, $0.time, $0.stream, $0.text) = (vertex, .init(time), 1, .init(text.utf8)) }
            ]
        case .warning(let text):
            status.warnings = [.with { ($0.vertex, $0.level, $0.text) = (vertex, 1, .init(text.utf8)) }]
        }
        return status
    }

    /// A client shows the output of a vertex that has failed.
    mutating func end(failure: String?, at time: Timestamp) -> WireStatus {
        guard var vertex = current.take() else { return WireStatus() }
        (vertex.completed, vertex.error) = (WireTime(time), failure ?? "")
        return .with { $0.vertexes = [vertex] }
    }
}

extension WireTime {
    init(_ time: Timestamp) {
        let (seconds, rest) = max(time.nanoseconds, 0).quotientAndRemainder(dividingBy: 1_000_000_000)
        self = .with { ($0.seconds, $0.nanoseconds) = (seconds, Int32(rest)) }
    }
}
