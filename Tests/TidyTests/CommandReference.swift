/// The commands and flags of `swarmctl`, read from its reference page.
///
/// `ReferencePageTests` keeps that page equal to the program's own table. Reading the page here keeps this target free
/// of adapter modules.
struct CommandReference {
    private struct Entry {
        /// Whether the flag takes a value, by spelling.
        var flags = ["--help": false]
        var isGroup = false
        /// Whether the first argument starts a command line for a container.
        var endsFlagsAtArgument = false
    }

    private var entries: [String: Entry] = [:]
    /// Full names by alias.
    private var aliases: [String: String] = [:]

    init(_ page: ManualPage) {
        var name = ""
        for line in page.prose {
            let spans = ManualPage(path: "", text: line).inlineCode
            if line.hasPrefix("#"), let start = line.firstRange(of: "swarmctl") {
                name = String(line[start.lowerBound...])
                entries[name] = Entry()
                entries[name.split(separator: " ").dropLast().joined(separator: " ")]?.isGroup = true
            } else if line.hasPrefix("Usage: ") {
                entries[name]?.endsFlagsAtArgument = line.contains("[ARG...]")
            } else if line.hasPrefix("Aliases: ") {
                for alias in spans { aliases[alias] = name }
            } else if line.hasPrefix("| `-"), let words = spans.first?.split(whereSeparator: { ", ".contains($0) }) {
                let takesValue = words.contains { !$0.hasPrefix("-") }
                for word in words where word.hasPrefix("-") { entries[name]?.flags[String(word)] = takesValue }
            }
        }
    }

    /// The unknown commands and flags in a line of shell.
    ///
    /// Prose often leaves out the program's name, as in `swarm ca --rotate`. Such text is checked if it starts with a
    /// known command of two words.
    func problems(in line: String) -> [String] {
        Self.commands(in: line).compactMap { words in
            if let start = words.firstIndex(of: "swarmctl") { return problem(in: words[(start + 1)...]) }
            let name = (["swarmctl"] + words.prefix(2)).joined(separator: " ")
            return words.count > 2 && entries[name] != nil ? problem(in: words[...]) : nil
        }
    }

    private func problem(in words: ArraySlice<String>) -> String? {
        var (name, rest) = ("swarmctl", words)
        while let word = rest.popFirst(), word != "--", let entry = entries[name] {
            if word.hasPrefix("-"), word != "-" {
                let spelling = word.prefix { $0 != "=" }
                let flags = word.hasPrefix("--") ? [String(spelling)] : spelling.dropFirst().map { "-\($0)" }
                for (index, flag) in flags.enumerated() {
                    guard let takesValue = entry.flags[flag] else { return "`\(name)` has no flag \(flag)" }
                    guard takesValue else { continue }
                    if index == flags.count - 1, !word.contains("=") { rest = rest.dropFirst() }
                    break
                }
            } else if entry.isGroup {
                // Anything else is a placeholder, such as COMMAND.
                guard word.first?.isLowercase == true else { return nil }
                name = aliases["\(name) \(word)"] ?? "\(name) \(word)"
                if entries[name] == nil { return "`\(name)` is not a command" }
            } else if entry.endsFlagsAtArgument {
                return nil
            }
        }
        return nil
    }

    /// Splits a line into commands and their words, without its comment. Quoted text stays in one word.
    private static func commands(in line: String) -> [[String]] {
        var commands: [[String]] = [[]]
        var word = ""
        var quote: Character?
        for character in line + " " {
            if let open = quote {
                if character == open { quote = nil } else { word.append(character) }
            } else if character == "\"" || character == "'" {
                quote = character
            } else if character == "#", word.isEmpty {
                break
            } else if " |&;()<>".contains(character) {
                if !word.isEmpty { commands[commands.count - 1].append(word) }
                word = ""
                if character != " " { commands.append([]) }
            } else {
                word.append(character)
            }
        }
        return commands
    }
}
