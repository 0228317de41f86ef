import FoundationEssentials

/// A Markdown file of the manual, split into prose and code.
struct ManualPage {
    static let folder = "Sources/Documentation"

    /// The path from the repository's root.
    let path: String
    /// The lines outside fenced blocks.
    private(set) var prose: [String] = []
    /// The lines inside fenced blocks. A line that ends with a backslash is joined with the next.
    private(set) var code: [String] = []

    init(path: String, text: String) {
        self.path = path
        var isFenced = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init) {
            if line.drop(while: \.isWhitespace).hasPrefix("```") {
                isFenced.toggle()
            } else if !isFenced {
                prose.append(line)
            } else if let last = code.last, last.hasSuffix("\\") {
                code[code.count - 1] = String(last.dropLast()) + line
            } else {
                code.append(line)
            }
        }
    }

    /// The README and every page of the manual.
    static func all() throws -> [ManualPage] {
        let names = try FileManager.default.subpathsOfDirectory(atPath: TidyTests.root + "/" + folder)
        return try (["README.md"] + names.filter { $0.hasSuffix(".md") }.sorted().map { folder + "/" + $0 }).map {
            ManualPage(path: $0, text: try String(contentsOfFile: TidyTests.root + "/" + $0, encoding: .utf8))
        }
    }

    /// The prose, split at backticks: parts with an odd offset are inline code.
    private var parts: [(offset: Int, element: Substring)] {
        Array(prose.joined(separator: " ").split(separator: "`", omittingEmptySubsequences: false).enumerated())
    }

    var inlineCode: [String] { parts.filter { !$0.offset.isMultiple(of: 2) }.map { String($0.element) } }

    /// The anchors that GitHub gives to the headings.
    var anchors: [String] {
        prose.filter { $0.hasPrefix("#") }.map { heading in
            let title = heading.drop { $0 == "#" || $0 == " " }.lowercased()
            return title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
        }
    }

    /// The links into the repository, with paths from its root.
    var links: [(path: String, anchor: String?)] {
        let text = parts.filter { $0.offset.isMultiple(of: 2) }.map(\.element).joined()
        return text.split(separator: "](").dropFirst().compactMap { rest in
            let target = rest.prefix { $0 != ")" }
            guard !target.contains("://") else { return nil }
            let halves = target.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
            return (halves[0].isEmpty ? path : resolve(halves[0]), halves.count == 2 ? String(halves[1]) : nil)
        }
    }

    private func resolve(_ relative: Substring) -> String {
        var result = Array(path.split(separator: "/").dropLast())
        for part in relative.split(separator: "/") where part != "." {
            if part == "..", !result.isEmpty { result.removeLast() } else { result.append(part) }
        }
        return result.joined(separator: "/")
    }
}
