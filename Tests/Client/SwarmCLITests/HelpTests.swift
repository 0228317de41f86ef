import Testing

@testable import SwarmCLI

/// The groups and examples of `--help`, checked against the commands themselves.
@Suite struct HelpTests {
    private static func pages(_ command: Command = SwarmCommand.root, path: String = "swarmctl") -> [CommandHelp] {
        [CommandHelp(command: command, path: path, columns: 80)]
            + command.children.flatMap { pages($0, path: "\(path) \($0.name)") }
    }

    private let pages: [CommandHelp] = Self.pages()

    private func page(_ path: String) throws -> CommandHelp { try #require(pages.first { $0.path == path }) }

    /// `names` gives a command's visible subcommands or flags.
    private func check(_ table: [String: [HelpGroup]], file: String, limit: Int, names: (Command) -> [String]) {
        // Several commands can share their groups, so an entry needs a name in only one of them.
        var used: [[String]: Set<String>] = [:]
        for page in pages {
            let names: [String] = names(page.command)
            guard let groups = table[page.topic] else {
                #expect(names.count <= limit, "`\(page.path)` needs groups in \(file)")
                continue
            }
            for name in names {
                guard let entry = HelpGroup.entry(for: name, in: groups) else {
                    Issue.record("add \(name) of `\(page.path)` to a group in \(file)")
                    continue
                }
                used[groups.flatMap(\.entries), default: []].insert(entry)
            }
        }
        for (topic, groups) in table {
            let entries: [String] = groups.flatMap(\.entries)
            let unused: Set<String> = Set(entries).subtracting(used[entries] ?? [])
            #expect(Set(entries).count == entries.count, "`\(topic)` repeats an entry in \(file)")
            #expect(unused.isEmpty, "`\(topic)` has entries in \(file) that match nothing")
            #expect(pages.contains { $0.topic == topic }, "`\(topic)` is no command")
        }
    }

    @Test func `every command of a long list is in exactly one group`() {
        check(CommandGroups.all, file: "CommandGroups.swift", limit: 7) {
            $0.children.filter { !$0.isHidden }.map(\.name)
        }
    }

    @Test func `every flag of a long list is in exactly one group`() {
        check(FlagGroups.all, file: "FlagGroups.swift", limit: 12) {
            $0.flags.filter { !$0.isHidden }.map(\.name)
        }
    }

    @Test func `help shows each visible command and flag once`() {
        for page in pages {
            let lines: [Substring] = page.text.split(separator: "\n")
            let flags: [String] = lines.compactMap { (line: Substring) -> String? in
                line.prefixMatch(of: #/ {2}(?:-\w,| {3}) --([\w-]+)/#).map { String($0.1) }
            }
            let commands: [String] = lines.compactMap { (line: Substring) -> String? in
                line.prefixMatch(of: #/ {2}(\w[\w-]*) {2}/#).map { String($0.1) }
            }
            let visibleFlags: [String] = page.command.flags.filter { !$0.isHidden }.map(\.name)
            let visibleCommands: [String] = page.command.children.filter { !$0.isHidden }.map(\.name)
            #expect(flags.sorted() == visibleFlags.sorted(), "\(page.path)")
            #expect(commands.sorted() == visibleCommands.sorted(), "\(page.path)")
        }
    }

    @Test func `the most exact entry wins, and a name without one is still shown`() {
        let groups: [HelpGroup] = [HelpGroup("A", "port name"), HelpGroup("B", "port-*"), HelpGroup("C", "absent")]
        let sections: [HelpSection<String>] = HelpSection<String>.sections(
            of: ["name", "new", "port-rm", "port-from", "port-add", "ports"], named: { $0 }, in: groups,
            otherTitle: "Other")
        #expect(sections.map(\.title) == ["A", "B", "Other"])
        #expect(sections.map(\.items) == [["port-add", "port-rm", "name"], ["port-from"], ["new", "ports"]])
    }

    @Test func `a shortcut has the groups and examples of its command`() throws {
        let (short, long) = (try page("swarmctl run"), try page("swarmctl container run"))
        #expect(short.text.contains("\nExamples:\n") && short.text.contains("\nCommon options:\n"))
        #expect(short.text.drop { $0 != "\n" } == long.text.drop { $0 != "\n" })
    }

    @Test func `lists of commands and examples fit 80 columns`() {
        for page in pages {
            let lines: [String] =
                page.command.children.isEmpty
                ? page.examples.flatMap(\.lines).map { "  " + $0 }
                // The last line is Docker's sentence, which has the whole name of the command.
                : page.text.split(separator: "\n").dropLast().map(String.init)
            #expect(lines.filter { $0.count > 80 } == [], "\(page.path)")
        }
    }

    @Test func `a long flag name does not narrow the text of the others`() {
        let flags: [Flag] = [Flag("a", .bool, "First"), Flag("default-addr-pool-mask-length", .uint, "Second")]
        let lines: [String] = ["      --a   First", "      --default-addr-pool-mask-length uint", "            Second"]
        #expect(FlagHelp.text(flags, columns: 80) == lines.joined(separator: "\n") + "\n")
    }

    @Test func `every example is a valid call of its own command`() throws {
        #expect(HelpExample.all.count > 30)
        for (topic, examples) in HelpExample.all {
            for example in examples {
                let words: [String] = try ShellWords.split(example.command.replacing("\\\n", with: ""))
                var rest: ArraySlice<String> = words.drop { $0 != "swarmctl" }.dropFirst()
                var help: CommandHelp = try page("swarmctl")
                while help.command.action == nil { help = try page("\(help.path) \(rest.popFirst() ?? "")") }
                let parser = FlagParser(help.command.flags, interspersed: help.command.isInterspersed)
                let parsed: ParsedFlags = try parser.parse(Array(rest))
                #expect(help.command.arguments.complaint(parsed.arguments.count) == nil, "\(example.command)")
                #expect(topic.isEmpty || help.topic == topic, "\(example.command)")
            }
        }
    }
}
