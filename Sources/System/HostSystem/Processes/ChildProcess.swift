import CLinux
import Glibc
import Synchronization

/// A started ``Program``. Releasing it neither ends nor reaps the process.
///
/// Its calls block the calling thread and run no Swift job, so a thread in another namespace may make them.
package final class ChildProcess: Sendable {
    /// What happens to captured output beyond a number of bytes.
    package enum OutputLimit: Sendable {
        case killAbove(Int)
        case keepFirst(Int)
        case keepLast(Int)
    }

    package struct Outcome: Sendable {
        package enum Excess: Sendable { case time, output }

        /// As waitpid(2) reports it. Nil if the kernel discarded it, as it does while SIGCHLD is ignored.
        package var status: Int32?
        /// The limit that it exceeded, and was killed for.
        package var exceeded: Excess?
        package var output: [UInt8] = []

        package var succeeded: Bool { status == 0 && exceeded == nil }
        package var text: String { String(decoding: output, as: UTF8.self) }
    }

    /// The capacity of a pipe.
    private static let chunkBytes: Int = 64 << 10
    private static let pauseMilliseconds: Int32 = 20
    /// Bounds the reads after the exit, because a descendant may write forever.
    static let maximumFinalReads: Int = 16

    package let id: Int32
    /// The captured output and the separate errors, each -1 if there is none.
    let pipes: [Int32]
    /// Once it is reaped, its ID may be another process's.
    private let isReaped = Mutex<Bool>(false)

    init(id: Int32, pipes: [Int32]) { (self.id, self.pipes) = (id, pipes) }

    deinit { for pipe in pipes where pipe >= 0 { close(pipe) } }

    /// Any thread may call it at any time.
    package func kill() { send(SIGKILL) }
    package func send(_ signal: Int32) { isReaped.withLock { if !$0 { Glibc.kill(id, signal) } } }

    /// The next captured bytes. Empty once every process has closed the pipe.
    package func read() -> [UInt8] { Self.read(pipes[0]) }

    static func read(_ pipe: Int32) -> [UInt8] {
        var buffer: [UInt8] = [UInt8](repeating: 0, count: Self.chunkBytes)
        while true {
            let count: Int = unsafe Glibc.read(pipe, &buffer, Self.chunkBytes)
            if count >= 0 || errno != EINTR { return Array(buffer.prefix(max(count, 0))) }
        }
    }

    /// Collects the output and reaps the process. Call it once.
    ///
    /// It waits for the exit rather than for the end of the output: an agent that the program starts may keep the pipe.
    package func wait(timeout: Duration?, output limit: OutputLimit) -> Outcome {
        let deadline: ContinuousClock.Instant? = timeout.map { .now + $0 }
        // Readable at the exit. swarmctl also runs where there are no pidfds, and then looks after each pause.
        let handle: Int32 = clinux_pidfd_open(id)
        defer { if handle >= 0 { close(handle) } }
        var (outcome, source): (Outcome, Int32) = (Outcome(), pipes[0])

        /// Returns false if no output arrives in time.
        func collect(within milliseconds: Int32, orUntil event: Int32 = -1) -> Bool {
            var requests: [pollfd] = [source, event].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
            guard unsafe poll(&requests, 2, milliseconds) > 0, requests[0].revents != 0 else { return false }
            let bytes: [UInt8] = read()
            outcome.output += bytes
            switch limit {
            case .killAbove(let count): if outcome.output.count > count { outcome.exceeded = .output }
            case .keepFirst(let count): outcome.output.removeLast(max(outcome.output.count - count, 0))
            case .keepLast(let count): outcome.output.removeFirst(max(outcome.output.count - count, 0))
            }
            if bytes.isEmpty || outcome.exceeded != nil { source = -1 }
            return source >= 0
        }

        while !reap(into: &outcome.status) {
            let left: Duration = deadline.map { $0 - .now } ?? .seconds(60)
            if left <= .zero, outcome.exceeded == nil { (outcome.exceeded, source) = (.time, -1) }
            if outcome.exceeded != nil { kill() }
            let pauses: Bool = handle < 0 || outcome.exceeded != nil
            let milliseconds = pauses ? Self.pauseMilliseconds : Int32(min(left / .milliseconds(1), 60_000)) + 1
            _ = collect(within: milliseconds, orUntil: handle)
        }
        for _ in 0..<Self.maximumFinalReads {
            guard source >= 0, collect(within: Self.pauseMilliseconds) else { break }
        }
        return outcome
    }

    /// Returns false while the process runs.
    private func reap(into status: inout Int32?) -> Bool {
        isReaped.withLock { isReaped in
            var value: Int32 = 0
            let result: pid_t = unsafe isReaped ? -1 : waitpid(id, &value, WNOHANG)
            if result > 0 { status = value }
            isReaped = result != 0
            return isReaped
        }
    }
}
