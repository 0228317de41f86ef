package import Ports
import SwarmCore

/// Splits one output stream of a container into lines, and long lines into fragments.
package struct LineSplitter: Sendable {
    /// Docker's limit for the text of one record.
    package static let fragmentBytesMax = 16 * 1024

    private var pending: [UInt8] = []

    package init() {}

    /// Calls `emit` with whole lines, without their newlines, or with one fragment of a long line.
    package mutating func split(
        _ bytes: ArraySlice<UInt8>, emit: (_ lines: [ArraySlice<UInt8>], _ isPartial: Bool) -> Void
    ) {
        pending.append(contentsOf: bytes)
        var rest = pending[...]
        var lines: [ArraySlice<UInt8>] = []
        while true {
            let window = rest.prefix(Self.fragmentBytesMax)
            let newline = ByteWord.firstIndex(of: "\n", in: window)
            if newline < window.endIndex {
                lines.append(rest[..<newline])
                rest = rest[(newline + 1)...]
                continue
            }
            if !lines.isEmpty { emit(lines, false) }
            guard window.count == Self.fragmentBytesMax else { break }
            lines = []
            let end = Self.endOfLastCharacter(in: window)
            emit([rest[..<end]], true)
            rest = rest[end...]
        }
        // A new array: the old one would keep the capacity of the largest burst for as long as the container runs.
        if rest.startIndex > 0 { pending = Array(rest) }
    }

    /// Removes and returns the output that no newline has followed yet.
    package mutating func takeUnfinishedLine() -> [UInt8] {
        defer { pending = [] }
        return pending
    }

    /// JSON cannot hold half a character, so a fragment ends before one that does not fit.
    private static func endOfLastCharacter(in window: ArraySlice<UInt8>) -> Int {
        window.indices.suffix(3).first { $0 + UTF8Sequence.length(lead: window[$0]) > window.endIndex }
            ?? window.endIndex
    }
}

extension LogLine {
    /// Whether this is a fragment of a long line that the stream's next record continues.
    ///
    /// A shorter partial record is output that ended without a newline.
    package var isContinued: Bool { isPartial && text.count >= LineSplitter.fragmentBytesMax - 3 }
}
