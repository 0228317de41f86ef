import HostSystem
import RegistryClient
import SwarmCore

/// Applies the settings file, the environment and the command line to a configuration. Later calls take precedence.
struct SettingsParser {
    private(set) var configuration: DaemonConfiguration
    /// The variables that the current source has set.
    private var seen: Set<String> = []

    init(_ configuration: DaemonConfiguration) { self.configuration = configuration }

    mutating func read(file text: String, named path: String) throws(SwarmError) {
        seen = []
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        for (index, line) in lines.enumerated() {
            let line = line.trimmingPrefix { $0 == " " || $0 == "\u{feff}" }
            guard !line.isEmpty, !line.hasPrefix("#") else { continue }
            let place = "\(path), line \(index + 1)"
            let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, parts[0].hasPrefix("SWARMD_") else {
                let shown = ProxySettings.masked(String(line))
                throw SwarmError(.invalidArgument, "\(place): \(shown): expected SWARMD_KEY=value")
            }
            try set(parts[0], to: parts[1], in: place)
        }
    }

    mutating func read(environment: [String: String]) throws(SwarmError) {
        seen = []
        for (name, value) in environment.sorted(by: { $0.key < $1.key }) where name.hasPrefix("SWARMD_") {
            try set(name, to: value, in: "the environment")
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
