package import SwarmCore

/// A Dockerfile split into instructions, by BuildKit's rules.
package struct Dockerfile: Sendable {
    package static let maximumBytes: Int = 1 << 20
    static let maximumInstructions: Int = 2000
    private static let maximumHeredocs: Int = 2000

    private(set) var instructions: [Instruction] = []
    private(set) var escape: Unicode.Scalar = "\\"
    private(set) var warnings: [String] = []
    private var markerCount: Int = 0

    package init(_ text: String) throws(SwarmError) {
        try ControlFile.checkSize(text.utf8.count, of: "the Dockerfile")
        // A carriage return alone is part of its line, unless the file has no other line ends.
        let written = text.utf8.split(
            separator: text.utf8.contains(0x0A) ? 0x0A : 0x0D, omittingEmptySubsequences: false)
        let lines = written.map { String(decoding: $0.last == 0x0D ? $0.dropLast() : $0, as: UTF8.self) }
        try readDirectives(lines)
        var (rest, ends) = (lines[...], Heredoc.Ends())
        while let (number, joined) = nextLine(&rest) {
            var instruction = try Instruction(joined, line: number, escape: escape)
            try readHeredocs(of: &instruction, from: &rest, &ends)
            if !instruction.heredocs.isEmpty, written[number - 1].last == 0x0D {
                warnings.append("line \(number): the here-document gets LF line ends, where BuildKit keeps CRLF")
            }
            instructions.append(instruction)
            guard instructions.count <= Self.maximumInstructions else {
                throw instruction.refusal("a Dockerfile can have at most \(Self.maximumInstructions) instructions")
            }
        }
    }

    /// Directives end at the first line that is none.
    private mutating func readDirectives(_ lines: [String]) throws(SwarmError) {
        var seen: Set<String> = []
        for (index, line) in lines.enumerated() {
            guard line.trimmed.hasPrefix("#"), case (let key, let given?) = line.trimmed.dropFirst().assignment,
                case let (name, value) = (key.trimmed.lowercased(), given.trimmed),
                ["syntax", "escape", "check"].contains(name), !value.isEmpty
            else { return }
            do throws(SwarmError) {
                guard seen.insert(name).inserted else { throw .invalid("the directive \(name) is given twice") }
                switch name {
                case "syntax": try Self.checkFrontend(value.firstField.field)
                case "escape":
                    guard value == "\\" || value == "`" else { throw .invalid("the escape character must be \\ or `") }
                    escape = value == "`" ? "`" : "\\"
                default:
                    if value.contains("error") { warnings.append("line \(index + 1): build checks are not run") }
                }
            } catch { throw .invalid("Dockerfile line \(index + 1): \(error.message)") }
        }
    }

    /// Another frontend may give the same text another meaning.
    static func checkFrontend(_ image: String) throws(SwarmError) {
        let name = image.prefix { $0 != "@" }.lastComponent.prefix { $0 != ":" }
        guard name == "dockerfile" || name == "dockerfile-upstream" else {
            throw .invalid("the syntax \(image.debugDescription) is not supported: use docker/dockerfile:1")
        }
    }

    /// Joins continued lines, and skips comments and blank lines.
    private func nextLine(_ rest: inout ArraySlice<String>) -> (Int, String)? {
        var (first, joined): (Int?, [Unicode.Scalar]) = (nil, [])
        while var line = rest.popFirst()?.scalars {
            guard let start = line.first(where: { !$0.isSpace }), start != "#" else { continue }
            first = first ?? rest.startIndex
            while line.last == " " || line.last == "\t" { line.removeLast() }
            let continues = line.last == escape && line.dropLast().last != escape
            joined += line.dropLast(continues ? 1 : 0)
            if !continues { break }
        }
        return first.flatMap { joined.allSatisfy(\.isSpace) ? nil : ($0, joined.string) }
    }

    private mutating func readHeredocs(
        of instruction: inout Instruction, from rest: inout ArraySlice<String>, _ ends: inout Heredoc.Ends
    )
        throws(SwarmError)
    {
        var inner = instruction
        if instruction.keyword == "ONBUILD" {
            inner = try Instruction(instruction.arguments, line: instruction.line, escape: escape)
            guard !["ONBUILD", "FROM", "MAINTAINER"].contains(inner.keyword) else {
                throw instruction.refusal("\(inner.keyword) cannot be a trigger")
            }
        }
        guard ["RUN", "COPY", "ADD"].contains(inner.keyword), try inner.checking(inner.arguments.jsonList) == nil else {
            return
        }
        for var document in Heredoc.joiningMarkers(inner.arguments.words(escape: "\\")).compactMap(Heredoc.init) {
            markerCount += 1
            guard markerCount <= Self.maximumHeredocs else {
                throw instruction.refusal("a Dockerfile can have at most \(Self.maximumHeredocs) here-documents")
            }
            if document.read(from: &rest, ends: &ends) {
                instruction.heredocs.append(document)
            } else if !document.mayBeShift {
                throw instruction.refusal("the here-document has no closing line \(document.name)")
            }
        }
    }
}
