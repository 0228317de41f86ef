import HostSystem
import RegistryClient
import SwarmCore

/// Applies the settings file, the environment and the command line to a configuration. Later calls take precedence.
struct SettingsParser {
    /// A value that takes the place of the one on a line of the file.
    struct Override {
        let value: String
        let warning: String
    }

    private(set) var configuration: DaemonConfiguration
    /// The variables that the current source has set.
    private var seen: Set<String> = []
    /// The file's lines that have a comment, with the values that they gave.
    private var commented: [(entry: SettingsFile.Entry, value: String)] = []

    init(_ configuration: DaemonConfiguration) { self.configuration = configuration }

    /// `overrides` are by line. A file that is not valid UTF-8 never stops the daemon: its faulty lines are skipped.
    mutating func read(_ file: SettingsFile, overrides: [Int: Override]) throws(SwarmError) {
        seen = []
        for entry in file.entries {
            let before: SettingsParser = self
            do { try read(entry, of: file, override: overrides[entry.line]) } catch {
                guard file.wasIgnored else { throw error }
                self = before
                configuration.warnings.append("\(file.text.place(entry.line)) is skipped: \(error)")
            }
        }
    }

    private mutating func read(
        _ entry: SettingsFile.Entry, of file: SettingsFile, override: Override?
    ) throws(SwarmError) {
        let place: String = file.text.place(entry.line)
        func warn(_ text: String) { configuration.warnings.append("\(place): \(entry.name): \(text)") }
        try file.text.check(entry.name + entry.value, line: entry.line)
        guard let written = entry.written, entry.name.hasPrefix("SWARMD_") else {
            let shown = ProxySettings.masked(entry.name + (entry.written.map { "=" + $0 } ?? ""))
            throw SwarmError(.invalidArgument, "\(place): \(shown): expected SWARMD_KEY=value")
        }
        entry.warnings.forEach(warn)
        if let override { warn(override.warning) }
        var value: String = override?.value ?? entry.value
        let before: SettingsParser = self
        do { try set(entry.name, to: value, in: place) } catch {
            self = before
            guard !file.wasIgnored, (try? set(entry.name, to: written, in: place)) != nil else { throw error }
            warn("quotes, spaces and comments are part of the value, which is not valid without them; correct it")
            value = written
        }
        if entry.comment != nil { commented.append((entry, value)) }
    }

    mutating func read(environment: [String: String]) throws(SwarmError) {
        seen = []
        for (name, text) in environment.sorted(by: { $0.key < $1.key }) where name.hasPrefix("SWARMD_") {
            // A unit that names the file as its EnvironmentFile passes a line's comment on as part of the value.
            let line = commented.last { entry, _ in
                entry.name == name && text.hasPrefix(entry.value)
                    && text.dropFirst(entry.value.count).drop(while: \.isWhitespace) == entry.comment ?? ""
            }
            try set(name, to: line?.value ?? text, in: "the environment")
        }
    }

    mutating func read(arguments: [String]) throws(SwarmError) {
        seen = []
        let place = "the command line"
        var rest = arguments[...]
        while let flag = rest.popFirst() {
            guard flag.hasPrefix("--") else {
                throw SwarmError(.invalidArgument, "\(flag): swarmd takes no arguments, only --flags")
            }
            let alone = DaemonSettings.all.first { "--" + $0.name == flag && [.toggle, .command].contains($0.form) }
            if let alone {
                try apply(alone, "true", in: place)
                continue
            }
            let parts = flag.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let value = parts.count == 2 ? String(parts[1]) : rest.popFirst() else {
                throw SwarmError(.invalidArgument, "\(flag) needs a value")
            }
            try set(DaemonSetting.variable(forFlag: parts[0]), to: value, in: place)
        }
    }

    private mutating func set(_ variable: String, to text: String, in place: String) throws(SwarmError) {
        guard let setting = DaemonSettings.all.first(where: { $0.variable == variable }) else {
            let known = DaemonSettings.all.compactMap(\.variable).joined(separator: ", ")
            throw SwarmError(.invalidArgument, "unknown setting \(variable) in \(place); known are \(known)")
        }
        try apply(setting, text, in: place)
    }

    private mutating func apply(_ setting: DaemonSetting, _ text: String, in place: String) throws(SwarmError) {
        let variable = DaemonSetting.variable(forFlag: setting.name)
        let value = SettingValue(
            variable: variable, text: text, place: place, isRepeated: !seen.insert(variable).inserted)
        do {
            try setting.apply(&configuration, value)
        } catch {
            throw error as? SwarmError ?? SwarmError(.invalidArgument, "\(variable) in \(place)", cause: "\(error)")
        }
    }
}
