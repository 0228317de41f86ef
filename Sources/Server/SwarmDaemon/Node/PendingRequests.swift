import Store
import SwarmCore
import SwarmNode

/// The callers that wait for the node machine to answer a write or a read, by ticket.
struct PendingRequests {
    typealias Writer = CheckedContinuation<Result<ControlResponse, SwarmError>, Never>
    typealias Reader = CheckedContinuation<Result<ObjectStore, SwarmError>, Never>

    private var writers: [UInt64: Writer] = [:]
    private var readers: [UInt64: Reader] = [:]
    private var spans: [UInt64: WriteSpan] = [:]
    private var lastTicket: UInt64 = 0
    private var timeouts = WritePatience()

    mutating func add(writer: Writer) -> UInt64 {
        lastTicket += 1
        writers[lastTicket] = writer
        return lastTicket
    }

    mutating func add(reader: Reader) -> UInt64 {
        lastTicket += 1
        readers[lastTicket] = reader
        return lastTicket
    }

    /// The span ends when the write is answered.
    mutating func trace(_ ticket: UInt64, with span: WriteSpan) { spans[ticket] = span }

    mutating func answerWrite(_ ticket: UInt64, _ result: Result<ControlResponse, SwarmError>) {
        spans.removeValue(forKey: ticket)?.end(result)
        writers.removeValue(forKey: ticket)?.resume(returning: result)
    }

    mutating func answerRead(_ ticket: UInt64, _ result: Result<ObjectStore, SwarmError>) {
        readers.removeValue(forKey: ticket)?.resume(returning: result)
    }

    /// Followers that answer but cannot write keep a leader that commits nothing.
    mutating func failOverdueWrites(at now: Instant) {
        guard let last = timeouts.overdue(at: now, newest: lastTicket) else { return }
        let failure = SwarmError(
            .unavailable,
            "too few managers could write the change in time: it may or may not be made. Check the managers' disks, "
                + "and check the current state before you retry")
        for ticket in writers.keys where ticket <= last { answerWrite(ticket, .failure(failure)) }
    }

    mutating func failWrites(_ error: SwarmError) {
        for span in exchange(&spans, with: [:]).values { span.end(.failure(error)) }
        for writer in exchange(&writers, with: [:]).values { writer.resume(returning: .failure(error)) }
    }

    mutating func failAll(_ error: SwarmError) {
        failWrites(error)
        for reader in exchange(&readers, with: [:]).values { reader.resume(returning: .failure(error)) }
    }
}
