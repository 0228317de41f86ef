import HostSystem
import RegistryClient
import SwarmCore

/// Applies the settings file, the environment and the command line to a configuration. Later calls take precedence.
struct SettingsParser {
    private(set) var configuration: DaemonConfiguration
    /// The variables that the current source has set.
    private var seen: Set<String> = []
    /// The file's lines that have a comment, with the values that they gave.
    private var commented: [(entry: SettingsFile.Entry, value: String)] = []

    init(_ configuration: DaemonConfiguration) { self.configuration = configuration }

    /// A file that an older release started with must not stop this one, or take the node away from its data.
    /// `isInUse` tells whether a path is a file, or a directory with content.
    mutating func read(_ file: SettingsFile, isInUse: (String) -> Bool) throws(SwarmError) {
        seen = []
        for entry in file.entries {
            let before: SettingsParser = self
            do { try read(entry, of: file, isInUse: isInUse) } catch {
                guard file.wasIgnored else { throw error }
                self = before
                configuration.warnings.append("\(file.text.place(entry.line)) is skipped: \(error)")
            }
        }
    }

    private mutating func read(
        _ entry: SettingsFile.Entry, of file: SettingsFile, isInUse: (String) -> Bool
    ) throws(SwarmError) {
        let place: String = file.text.place(entry.line)
        func warn(_ text: String) { configuration.warnings.append("\(place): \(entry.name): \(text)") }
        try file.text.check(entry.name + entry.value, line: entry.line)
        guard let written = entry.written, entry.name.hasPrefix("SWARMD_") else {
            let shown = ProxySettings.masked(entry.name + (entry.written.map { "=" + $0 } ?? ""))
            throw SwarmError(.invalidArgument, "\(place): \(shown): expected SWARMD_KEY=value")
        }
        entry.warnings.forEach(warn)
        var value: String = entry.value
        if let earlier = Self.earlierPath(of: entry, in: file, isInUse: isInUse) {
            let remedy: String = file.wasIgnored ? "save the file as UTF-8" : "move it there"
            warn(
                "\(earlier.debugDescription) stays in use, because older releases read the line so and it has "
                    + "content; to use \(value.debugDescription), \(remedy)")
            value = earlier
        }
        let before: SettingsParser = self
        do { try set(entry.name, to: value, in: place) } catch {
            self = before
            guard !file.wasIgnored, (try? set(entry.name, to: written, in: place)) != nil else { throw error }
            warn("quotes, spaces and comments are part of the value, which is not valid without them; correct it")
            value = written
        }
        if entry.comment != nil { commented.append((entry, value)) }
    }

    /// The path that older releases used for this line, if it is another one and is still in use.
    private static func earlierPath(
        of entry: SettingsFile.Entry, in file: SettingsFile, isInUse: (String) -> Bool
    ) -> String? {
        guard let setting = DaemonSettings.all.first(where: { $0.variable == entry.name }),
            [.value("DIR"), .value("FILE")].contains(setting.form)
        else { return nil }
        let standard: String? = setting.form == .value("DIR") && !isInUse(entry.value) ? setting.defaultText : nil
        guard let earlier = file.wasIgnored ? standard : entry.written, earlier != entry.value else { return nil }
        return isInUse(earlier) ? earlier : nil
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
