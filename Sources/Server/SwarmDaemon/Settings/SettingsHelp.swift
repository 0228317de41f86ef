import SwarmCore

/// Renders ``DaemonSettings`` for people.
package enum SettingsHelp {
    private static let width = 100
    private static let indent = 38

    /// The output of `swarmd --help`.
    package static var usage: String {
        let options = DaemonSettings.all.filter { $0.form != .command }.map(entry)
        let commands =
            DaemonSettings.all.filter { $0.form == .command }.map(entry) + [
                entry("--version", "Print the version and the commit"), entry("-h, --help", "Print this help"),
            ]
        return """
            Usage:  swarmd [OPTIONS]

            Run a node of a swarm

            Options:
            \(options.joined(separator: "\n"))

            Instead of running the daemon:
            \(commands.joined(separator: "\n"))

            Each option is also a variable, such as SWARMD_DATA_DIR for --data-dir. A flag overrides the
            environment, which overrides \(SettingsFile.path).
            """
    }

    /// The Markdown table of the reference page.
    static var table: String {
        func code(_ text: String?) -> String { text.map { "`\($0)`" } ?? "" }
        let rows = DaemonSettings.all.map {
            "| `\($0.synopsis)` | \(code($0.variable)) | \(code($0.defaultText)) | \($0.help) |"
        }
        return (["| Flag | Variable | Default | Meaning |", "|---|---|---|---|"] + rows).joined(separator: "\n")
    }

    private static func entry(_ setting: DaemonSetting) -> String {
        entry(setting.synopsis, setting.help + (setting.defaultText.map { " (default \($0))" } ?? ""))
    }

    private static func entry(_ synopsis: String, _ help: String) -> String {
        var lines: [String] = []
        var line = "  " + synopsis
        for word in help.split(separator: " ") {
            if line.count > indent, line.count + 1 + word.count > width {
                lines.append(line)
                line = ""
            }
            line += String(repeating: " ", count: max(1, indent - line.count)) + word
        }
        return (lines + [line]).joined(separator: "\n")
    }
}
