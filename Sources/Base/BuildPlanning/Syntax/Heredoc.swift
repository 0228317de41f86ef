/// A here-document of `RUN`, `COPY` or `ADD`.
struct Heredoc: Sendable, Equatable {
    /// Spares each `<<` that closes nowhere a search through the rest of the file.
    struct Ends {
        /// The last line with each text, without leading tabs and with them.
        fileprivate var last: [Bool: [String: Int]] = [:]
    }

    /// As written, such as `<<-"EOF"`.
    let marker: String
    let name: String
    private let stripsTabs: Bool
    private(set) var lines: [String] = []

    /// Nil unless the word opens a here-document.
    init?(marker: String) {
        var rest = marker.scalars.drop { ("0"..."9").contains($0) }
        guard rest.starts(with: ["<", "<"]) else { return nil }
        rest = rest.dropFirst(2)
        stripsTabs = rest.first == "-"
        if stripsTabs { rest.removeFirst() }
        guard !rest.contains("<"), let name = rest.takeWord(escape: "\\")?.plain, !name.isEmpty else { return nil }
        (self.marker, self.name) = (marker, name)
    }

    /// Joins each `<<` that stands alone to the word after it.
    static func joiningMarkers(_ words: [String]) -> [String] {
        words.reduce(into: []) { joined, word in
            let isOpen = joined.last.map { ["<<", "<<-"].contains(String($0.drop(while: \.isNumber))) } ?? false
            if isOpen { joined[joined.count - 1] += " " + word } else { joined.append(word) }
        }
    }

    /// Whether this could also be a shift, as in `$((a << b))`.
    var mayBeShift: Bool {
        marker.contains(" ") || !name.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
            || name.first?.isNumber == true
    }

    var isQuoted: Bool { marker.contains("\"") || marker.contains("'") }
    var content: String { lines.map { stripped($0) + "\n" }.joined() }
    /// The lines as a shell expects them after the command.
    var written: String { (lines + [name]).map { "\n" + $0 }.joined() }

    /// Takes the lines up to the closing one. Returns false, and takes nothing, if there is none.
    mutating func read(from rest: inout ArraySlice<String>, ends: inout Ends) -> Bool {
        let last = ends.last[stripsTabs] ?? Dictionary(zip(rest.map(stripped), rest.indices)) { $1 }
        ends.last[stripsTabs] = last
        guard last[name, default: -1] >= rest.startIndex, let end = rest.firstIndex(where: { stripped($0) == name })
        else { return false }
        (lines, rest) = (Array(rest[..<end]), rest[(end + 1)...])
        return true
    }

    private func stripped(_ line: String) -> String {
        stripsTabs ? String(Substring(line.unicodeScalars.drop { $0 == "\t" })) : line
    }
}
