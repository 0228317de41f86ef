import SwarmCore

/// `--help` and refusals, from the same declarations that parsing uses.
package struct CommandHelp {
    package var command: Command
    /// `swarmctl service create`.
    package var path: String
    package var columns: Int

    package init(command: Command, path: String, columns: Int) {
        (self.command, self.path, self.columns) = (command, path, columns)
    }

    package var usageLine: String { "Usage:  \(path) \(usage)" }

    private var usage: String {
        let hasOptions = command.flags.contains { !$0.isHidden }
        let text = command.usage
        return hasOptions || !text.hasPrefix("[OPTIONS]")
            ? text : text.dropFirst("[OPTIONS]".count).description.trimmed
    }

    /// Commands such as `swarmctl ps` that repeat a command of a group, with that command's full name.
    package static let shortcuts: [String: String] = {
        let groups: [Command] = SwarmCommand.root.children
        var result: [String: String] = [:]
        for shortcut in groups where shortcut.children.isEmpty {
            for group in groups {
                for command in group.children where command.summary == shortcut.summary {
                    guard command.usage == shortcut.usage else { continue }
                    result["swarmctl \(shortcut.name)"] = "swarmctl \(group.name) \(command.name)"
                }
            }
        }
        return result
    }()

    /// The command's key in the tables of groups and examples: `container run`, also for `swarmctl run`.
    package var topic: String {
        (Self.shortcuts[path] ?? path).split(separator: " ").dropFirst().joined(separator: " ")
    }

    package var examples: [HelpExample] { HelpExample.all[topic] ?? [] }

    package var commandSections: [HelpSection<Command>] {
        let groups: [HelpGroup] = CommandGroups.all[topic] ?? []
        return HelpSection<Command>.sections(
            of: command.children.filter { !$0.isHidden }, named: { $0.name }, in: groups,
            otherTitle: groups.isEmpty ? "Commands" : "Other commands")
    }

    package var flagSections: [HelpSection<Flag>] {
        let groups: [HelpGroup] = FlagGroups.all[topic] ?? []
        return HelpSection<Flag>.sections(
            of: command.flags.filter { !$0.isHidden }, named: { $0.name }, in: groups,
            otherTitle: groups.isEmpty ? "Options" : "Other options")
    }

    package var text: String {
        var text = usageLine.trimmed + "\n\n" + FlagHelp.wrap(command.summary, indent: 0, columns: columns) + "\n"
        if !command.aliases.isEmpty {
            let parent = path.split(separator: " ").dropLast().joined(separator: " ")
            text +=
                "\nAliases:\n  "
                + ([path] + command.aliases.map { "\(parent) \($0)" }).joined(separator: ", ") + "\n"
        }
        if !examples.isEmpty {
            text += topic.isEmpty ? "\nStart here:\n" : "\nExamples:\n"
            for line in examples.flatMap(\.lines) { text += "  \(line)\n" }
        }
        let commands: String = commandList
        text += commands
        for section in flagSections {
            text += "\n\(section.title):\n" + FlagHelp.text(section.items, columns: columns)
        }
        if !commands.isEmpty { text += "\nRun '\(path) COMMAND --help' for more information on a command.\n" }
        return text
    }

    private var commandList: String {
        let sections: [HelpSection<Command>] = commandSections
        let column: Int = (sections.flatMap(\.items).map(\.name.count).max() ?? 0) + 4
        var text: String = ""
        for section in sections {
            text += "\n\(section.title):\n"
            for child in section.items {
                let padding = String(repeating: " ", count: column - 2 - child.name.count)
                text += "  \(child.name)\(padding)\(FlagHelp.wrap(child.summary, indent: column, columns: columns))\n"
            }
        }
        return text
    }

    /// A flag that cannot be understood.
    package func refusal(_ error: UsageError) -> String {
        "\(error.message)\n\n\(usageLine)\n\nRun '\(path) --help' for more information"
            + Suggestion.paragraph(error.suggestions)
    }

    /// A wrong number of arguments.
    package func refusal(complaint: String) -> String {
        let verb = command.arguments.range.upperBound == Int.max ? "See" : "Run"
        return "swarmctl: '\(path)' \(complaint)\n\n\(usageLine)\n\n\(verb) '\(path) --help' for more information"
    }

    /// A word that is no verb here.
    package func refusal(unknown word: String) -> String {
        // The program itself has too many verbs for its usage to help here.
        let usage = path.contains(" ") ? "Usage:  \(path)\n\n" : ""
        return "swarmctl: unknown command: \(path) \(word)\n\n\(usage)Run '\(path) --help' for more information"
            + Suggestion.paragraph(Suggestion.commands(for: word, in: command, path: path))
    }
}
