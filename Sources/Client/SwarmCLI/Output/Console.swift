import FoundationEssentials
import HostSystem
import SwarmCore
import Synchronization

#if canImport(Glibc)
    import Glibc
#endif

/// Standard output and error, and what they are connected to.
///
/// Strings are written with their control characters escaped, except for line breaks and tabs. `Table`, `Listing` and
/// `printableLines` escape line breaks in values too. Bytes are written as they are.
package final class Console: Sendable {
    /// The width that help and progress assume when there is no terminal to ask.
    static let defaultColumns = 80
    /// Output is collected up to this many bytes before it is written.
    static let bufferBytesMax = 64 << 10

    package let isTerminal: Bool
    package let isInputTerminal: Bool
    package let columns: Int
    private let output: CInt
    private let errors: CInt
    private let buffer = Mutex<[UInt8]>([])
    private let escapesOutput = Atomic<Bool>(true)
    private let exitsOnLoss = Atomic<Bool>(true)
    private let recorded = Mutex<[String]>([])
    private let isLost = Atomic<Bool>(false)

    package init(output: CInt, errors: CInt) {
        (self.output, self.errors) = (output, errors)
        isTerminal = isatty(output) == 1
        isInputTerminal = isatty(STDIN_FILENO) == 1
        var size = winsize()
        let known = unsafe isTerminal && ioctl(output, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0
        columns = known ? Int(size.ws_col) : Self.defaultColumns
    }

    /// The terminal's size now, rows first; nil without one.
    package func size() -> [Int]? {
        var size = winsize()
        guard unsafe isTerminal && ioctl(output, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else {
            return nil
        }
        return [Int(size.ws_row), Int(size.ws_col)]
    }

    package static func standard() -> Console { Console(output: STDOUT_FILENO, errors: STDERR_FILENO) }

    package func print(_ line: String) { write(line + "\n") }
    package func write(_ drawing: Drawing) { write(bytes: Array(drawing.text.utf8)) }

    package func write(_ text: String) {
        write(bytes: escapesOutput.load(ordering: .relaxed) ? Self.escaped(text) : Array(text.utf8))
    }

    /// Writes a document. A pipe or a file gets its exact bytes.
    package func write(document: String) {
        if isTerminal { write(document) } else { write(bytes: Array(document.utf8)) }
    }

    /// Stops escaping standard output if the user's `--format` is for a script, or has its own escape sequences.
    func use(format: String?) {
        guard let format = format?.trimmed.lowercased(), !["", "table", "pretty"].contains(format) else { return }
        let hasSequences: Bool = ["\u{1b}", "\\033", "\\x1b", "\\u001b"].contains { format.contains($0) }
        if hasSequences || !isTerminal { escapesOutput.store(false, ordering: .relaxed) }
    }

    private static func escaped(_ text: String) -> [UInt8] { Array(text.printable(keeping: ["\n", "\t"]).utf8) }

    package func write(bytes: [UInt8]) {
        buffer.withLock { buffer in
            buffer += bytes
            if isTerminal || buffer.count >= Self.bufferBytesMax {
                send(buffer, to: output)
                buffer = []
            }
        }
    }

    /// For a command that has to clean up: a failed write then sets ``hasLostOutput``, and does not end the process.
    func surviveLostOutput() { exitsOnLoss.store(false, ordering: .relaxed) }
    var hasLostOutput: Bool { isLost.load(ordering: .relaxed) }

    package func flush() {
        buffer.withLock { buffer in
            send(buffer, to: output)
            buffer = []
        }
    }

    /// The first 200 warnings, for a caller that shows them apart from the output.
    var warnings: [String] { recorded.withLock { $0 } }
    func record(warning: String) { recorded.withLock { if $0.count < 200 { $0.append(warning) } } }

    /// Writes a line to standard error, after everything printed so far.
    package func complain(_ line: String) {
        record(warning: line)
        flush()
        send(Self.escaped(line) + [0x0a], to: errors)
    }

    package func writeError(bytes: [UInt8]) {
        flush()
        send(bytes, to: errors)
    }

    private func send(_ bytes: [UInt8], to descriptor: CInt) {
        guard !Posix.writeAll(bytes, to: descriptor) else { return }
        guard exitsOnLoss.load(ordering: .relaxed) else { return isLost.store(true, ordering: .relaxed) }
        // Nobody reads any more, or the disk is full: there is nobody left to tell.
        exit(errno == EPIPE ? 0 : 1)
    }
}

/// The process's environment as a dictionary.
package enum ProcessEnvironment {
    package static var current: [String: String] { ProcessInfo.processInfo.environment }
}

/// Wall-clock time.
package enum WallClock {
    package static var nanoseconds: Int64 { Posix.nanoseconds(on: CLOCK_REALTIME) }
    package static var monotonicNanoseconds: Int64 { Posix.nanoseconds(on: CLOCK_MONOTONIC) }
}
