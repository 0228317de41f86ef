import Glibc
import HostSystem
import LogDrivers
import Logging
import Ports
import SwarmCore

/// Sends one container's log to its collector.
///
/// It is just another reader of the log's files, so no collector can block the container. Its checkpoint moves only
/// after a delivery: lines may arrive twice after a failure, and are lost only to rotation.
actor LogForwarder {
    nonisolated let envelope: LogEnvelope
    nonisolated let file: LogFile
    nonisolated let buffer: LogBuffer
    private let collector: Collector
    private let encoder: CollectorEncoder
    private let logger: Logger
    private var connection: (link: any CollectorConnection, openedAt: ContinuousClock.Instant)?
    /// The messages that got through before a batch failed. A batch is known by the time of its first line.
    private var delivered: (batch: Timestamp, count: Int) = (.zero, 0)
    /// Where the last bytes sent on this connection began, oldest first.
    private var recent: [(start: LogBuffer.Checkpoint, bytes: Int)] = []
    private var turn: (place: AsyncPool.Place, end: ContinuousClock.Instant)?

    private static let turns: AsyncPool = AsyncPool(
        PoolLimits("log backlogs", places: 3, share: 2, reserved: 0, queue: 100_000, wait: .seconds(3600), hold: nil))
    private static let turnLength: Duration = .seconds(2)
    /// How much a collector that stopped reading is assumed to have left in its socket buffer.
    private static let unreadBytesMax = 1 << 20
    private static let retryDelayMax = Duration.seconds(5)
    private static let batchTextBytes = 64 * 1024
    private static let batchEnvelopeBytes = 1 << 20

    init(envelope: LogEnvelope, collector: Collector, file: LogFile, buffer: LogBuffer, logger: Logger) {
        (self.envelope, self.collector, self.file, self.buffer) = (envelope, collector, file, buffer)
        self.logger = logger
        let host = CollectorEncoder.Host(
            processID: Int(getpid()), secondsEastOfUTC: Self.secondsEastOfUTC, compress: Zlib.compress)
        encoder = CollectorEncoder(format: collector.format, envelope: envelope, host: host)
    }

    /// Runs until it is cancelled or `shouldStop` returns true. That is asked after each failure, and whenever the
    /// container has ended and all of its lines are delivered.
    func run(shouldStop: @Sendable (_ isDrained: Bool) -> Bool) async {
        defer { disconnect() }
        var checkpoint = buffer.readCheckpoint(within: file)
        let delay = min(max(collector.retryDelay, .milliseconds(100)), .seconds(60))
        var backoff = Backoff(initial: delay, maximum: max(delay, Self.retryDelayMax))
        var generator = SystemRandomNumberGenerator()
        let linesMax = max(Self.batchEnvelopeBytes / envelope.overheadBytes, 1)
        let bytesMax = min(Self.batchTextBytes, linesMax * LogLine.overheadBytes)
        while !Task.isCancelled {
            let progress = file.progress()
            let isCaughtUp: Bool
            do {
                isCaughtUp = try await forwardBatch(from: &checkpoint, bytesMax: bytesMax)
            } catch {
                disconnect()
                guard !Task.isCancelled, !shouldStop(false) else { return }
                if backoff.attempts == 0 {
                    logger.warning(
                        "failed to deliver log lines; they are buffered until the collector is available",
                        metadata: [
                            "collector": "\(collector.addresses[0])", "error": "\(StreamConnection.reason(for: error))",
                        ])
                }
                try? await Task.sleep(for: backoff.next(using: &generator))
                continue
            }
            if backoff.attempts > 0 { logger.info("log delivery has resumed") }
            backoff.reset()
            if TaskOrigin.isSent(with: envelope.options) { await takeTurns(hasBacklog: !isCaughtUp) }
            guard isCaughtUp else {
                await Task.yield()
                continue
            }
            if progress.isComplete, file.progress().version == progress.version {
                disconnect()
                if shouldStop(true) { return }
            }
            await file.wait(after: progress.version)
        }
    }

    /// VictoriaLogs keeps megabytes for each connection that has been busy, until it closes. After an outage, the
    /// backlogs of all containers would exhaust its memory. So they are sent in turns, and each ends its connection.
    private func takeTurns(hasBacklog: Bool) async {
        if let turn, !hasBacklog || .now > turn.end { disconnect() }
        guard hasBacklog, turn == nil else { return }
        var place: AsyncPool.Place? = try? Self.turns.take(for: .noStack)
        if place == nil {
            disconnect()
            place = try? await Self.turns.wait(for: .noStack)
        }
        turn = place.map { ($0, .now + Self.turnLength) }
    }

    /// Returns whether the batch reached the end of the log.
    private func forwardBatch(from checkpoint: inout LogBuffer.Checkpoint, bytesMax: Int) async throws -> Bool {
        let missedStart = checkpoint.position == .beginning && file.progress().discarded != nil
        let piece = file.piece(LogOptions(), from: checkpoint.position, bytesMax: bytesMax)
        var next = LogBuffer.Checkpoint(file: piece.position.file, offset: piece.position.offset)
        if !piece.hasGap { next.fragments = checkpoint.fragments }
        if let first = piece.lines.first {
            let link = try await connect()
            let all = encoder.encode(piece.lines, fragments: &next.fragments)
            let messages = all.filter { !$0.packets.isEmpty }
            var delivery = Delivery(
                remaining: messages.dropFirst(delivered.batch == first.time ? delivered.count : 0),
                rejected: all.count - messages.count, isBacklog: piece.hasMore)
            do {
                if !delivery.remaining.isEmpty { try await link.send(&delivery, timeout: collector.timeout) }
            } catch {
                delivered = (first.time, messages.count - delivery.remaining.count)
                if delivery.hasStalled, let earlier = recent.first?.start {
                    checkpoint = earlier
                    buffer.save(earlier)
                }
                throw error
            }
            delivered = (.zero, 0)
            noteSent(messages.lazy.flatMap(\.packets).reduce(0) { $0 + $1.count }, from: checkpoint)
            if delivery.rejected > 0 {
                logger.warning(
                    "skipped log lines that are too large for a datagram; use a TCP address",
                    metadata: ["lines": "\(delivery.rejected)"])
            }
        }
        if piece.hasGap || (missedStart && next != checkpoint) {
            logger.warning("log lines were rotated away before delivery; raise cache-max-size or cache-max-file")
        }
        if next != checkpoint { buffer.save(next) }
        checkpoint = next
        return !piece.hasMore
    }

    private func noteSent(_ bytes: Int, from start: LogBuffer.Checkpoint) {
        // Small batches share an entry, which keeps the list short.
        if recent.last.map({ $0.bytes >= Self.batchTextBytes }) ?? true { recent.append((start, 0)) }
        recent[recent.count - 1].bytes += bytes
        while recent.dropFirst().reduce(0, { $0 + $1.bytes }) >= Self.unreadBytesMax { recent.removeFirst() }
    }

    private func connect() async throws -> any CollectorConnection {
        if let connection, connection.link.isOpen,
            collector.reconnectInterval.map({ .now < connection.openedAt + $0 }) ?? true
        {
            return connection.link
        }
        connection?.link.close()
        (connection, recent) = (nil, [])
        var failure: (any Error)?
        for address in collector.addresses {
            do {
                let link: any CollectorConnection =
                    switch address {
                    case .udp, .unixDatagram: try await DatagramConnection.open(address)
                    case .tcp, .tls, .unixStream: try await StreamConnection.open(address, tls: collector.tls)
                    }
                connection = (link, .now)
                return link
            } catch { failure = failure ?? error }
        }
        throw failure ?? SwarmError(.invalidArgument, "the collector has no address")
    }

    private func disconnect() {
        connection?.link.close()
        turn?.place.release()
        (connection, recent, turn) = (nil, [], nil)
    }

    @Sendable private static func secondsEastOfUTC(at seconds: Int64) -> Int {
        var (time, fields) = unsafe (time_t(seconds), tm())
        return unsafe localtime_r(&time, &fields) == nil ? 0 : fields.tm_gmtoff
    }
}

/// A batch of messages on its way to a collector.
struct Delivery: Sendable {
    /// The messages that are not known to have arrived.
    var remaining: ArraySlice<CollectorMessage>
    /// The number of messages that can never be sent because of their size.
    var rejected: Int
    /// Another batch follows at once.
    let isBacklog: Bool
    /// The collector's socket buffer was full, so earlier messages may be unread too.
    var hasStalled = false
}

/// An open socket to a collector.
protocol CollectorConnection: Sendable {
    var isOpen: Bool { get }
    /// Sends all remaining messages. If it throws, it has removed those that need not be sent again.
    func send(_ delivery: inout Delivery, timeout: Duration) async throws
    func close()
}
