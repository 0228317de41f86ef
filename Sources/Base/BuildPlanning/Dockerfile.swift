package import SwarmCore

/// A Dockerfile split into instructions. What their arguments mean is left to buildah.
package struct Dockerfile: Sendable {
    package static let maximumBytes = 1 << 20
    package static let maximumInstructions = 2000

    package struct Instruction: Sendable, Equatable {
        package var line: Int
        /// In upper case.
        package var keyword: String
        /// The leading `--name=value` words.
        package var flags: [String] = []
        package var arguments: String
        package var heredocs: [Heredoc] = []

        var text: String { ([keyword] + flags + [arguments]).joined(separator: " ") }

        func refusal(_ reason: String) -> SwarmError {
            SwarmError(.invalidArgument, "Dockerfile line \(line): \(keyword): \(reason)")
        }
    }

    package struct Heredoc: Sendable, Equatable {
        /// As written, such as `<<-"EOF"`.
        var marker: String
        var name: String
        var lines: [String] = []

        var stripsTabs: Bool { marker.hasPrefix("<<-") }
        var isQuoted: Bool { marker.last == "\"" || marker.last == "'" }
        var content: String { lines.map { (stripsTabs ? String($0.drop { $0 == "\t" }) : $0) + "\n" }.joined() }
    }

    package private(set) var instructions: [Instruction] = []
    private(set) var escape: Character = "\\"

    package init(_ text: String) throws(SwarmError) {
        let bytes = text.utf8.dropFirst(text.utf8.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        let lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false)
            .map { String(decoding: $0.last == 0x0D ? $0.dropLast() : $0, as: UTF8.self) }
        for line in lines.prefix(while: { $0.hasPrefix("#") && $0.contains("=") })
        where line.filter({ !$0.isWhitespace }).lowercased() == "#escape=`" { escape = "`" }
        var rest = lines[...]
        while let (number, joined) = nextLine(&rest) {
            var instruction = try Self.instruction(joined, line: number)
            for index in instruction.heredocs.indices { try Self.readHeredoc(index, of: &instruction, from: &rest) }
            // Written out again, it would swallow the next instruction.
            guard instruction.text.unicodeScalars.last != escape.unicodeScalars.first else {
                throw instruction.refusal("it ends in the escape character")
            }
            instructions.append(instruction)
            guard instructions.count <= Self.maximumInstructions else {
                throw instruction.refusal("a Dockerfile can have at most \(Self.maximumInstructions) instructions")
            }
        }
    }

    /// Joins continued lines, and skips comments and blank lines.
    private func nextLine(_ rest: inout ArraySlice<String>) -> (Int, String)? {
        var (first, joined): (Int?, String) = (nil, "")
        while let line = rest.popFirst() {
            let trimmed = line.trimmed
            guard !trimmed.isEmpty, trimmed.utf8.first != UInt8(ascii: "#") else { continue }
            first = first ?? rest.startIndex
            guard trimmed.last == escape, let end = line.lastIndex(of: escape) else {
                joined += line
                break
            }
            joined += line[..<end]
        }
        return first.map { ($0, joined.trimmed) }
    }

    static func instruction(_ text: String, line: Int) throws(SwarmError) -> Instruction {
        var rest = text.trimmed[...]
        func word() -> String {
            let word = rest.prefix { !$0.isWhitespace }
            rest = rest[word.endIndex...].drop(while: \.isWhitespace)
            return String(word)
        }
        var instruction = Instruction(line: line, keyword: word().uppercased(), arguments: "")
        guard keywords.contains(instruction.keyword) else {
            throw SwarmError(
                .invalidArgument, "Dockerfile line \(line): unknown instruction: \(instruction.keyword.prefix(40))")
        }
        while rest.utf8.starts(with: "--".utf8) { instruction.flags.append(word()) }
        instruction.arguments = String(rest)
        guard !rest.isEmpty else { throw instruction.refusal("it needs an argument") }
        if ["RUN", "COPY", "ADD"].contains(instruction.keyword), !instruction.arguments.isJSONList {
            instruction.heredocs = instruction.arguments.shellWords.compactMap(heredoc)
        }
        return instruction
    }

    private static let keywords: Set = [
        "ADD", "ARG", "CMD", "COPY", "ENTRYPOINT", "ENV", "EXPOSE", "FROM", "HEALTHCHECK", "LABEL", "MAINTAINER",
        "ONBUILD", "RUN", "SHELL", "STOPSIGNAL", "USER", "VOLUME", "WORKDIR",
    ]

    private static func heredoc(_ word: String) -> Heredoc? {
        let marker = word.drop(while: \.isNumber)
        guard marker.hasPrefix("<<") else { return nil }
        let name = marker.dropFirst(marker.hasPrefix("<<-") ? 3 : 2).filter { $0 != "\"" && $0 != "'" }
        guard name.first?.isLetter == true || name.first == "_",
            name.allSatisfy({ $0.isLetter || $0.isNumber || "_-.".contains($0) })
        else { return nil }
        return Heredoc(marker: String(marker), name: String(name))
    }

    private static func readHeredoc(
        _ index: Int, of instruction: inout Instruction, from rest: inout ArraySlice<String>
    ) throws(SwarmError) {
        let (name, stripsTabs) = (instruction.heredocs[index].name, instruction.heredocs[index].stripsTabs)
        while let line = rest.popFirst() {
            if (stripsTabs ? String(line.drop { $0 == "\t" }) : line) == name { return }
            instruction.heredocs[index].lines.append(line)
        }
        throw instruction.refusal("the here-document has no closing line \(name)")
    }
}
