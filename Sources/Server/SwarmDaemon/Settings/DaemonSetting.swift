import SwarmCore

/// One row of ``DaemonSettings/all``.
struct DaemonSetting: Sendable {
    enum Form: Sendable, Equatable {
        /// `--name VALUE` or `--name=VALUE`. The text is how help shows the value.
        case value(String)
        /// `--name` alone means true.
        case toggle
        /// A one-off operation instead of a running daemon. It is a flag only, with no variable.
        case command
    }

    typealias Apply = @Sendable (inout DaemonConfiguration, SettingValue) throws -> Void

    /// The flag without its dashes.
    let name: String
    let form: Form
    let help: String
    let defaultText: String?
    let apply: Apply

    init(_ name: String, _ form: Form, _ help: String, default defaultText: String? = nil, apply: @escaping Apply) {
        (self.name, self.form, self.help, self.defaultText, self.apply) = (name, form, help, defaultText, apply)
    }

    /// The name in the environment and in the settings file.
    var variable: String? { form == .command ? nil : Self.variable(forFlag: name) }

    /// `--data-dir DIR`.
    var synopsis: String { if case .value(let placeholder) = form { "--\(name) \(placeholder)" } else { "--\(name)" } }

    static func variable(forFlag name: some StringProtocol) -> String {
        "SWARMD_" + name.uppercased().replacing("-", with: "_")
    }
}

/// The text that was given for a setting, and its conversions.
struct SettingValue {
    let variable: String
    let text: String
    /// Where it was given, for errors: `the environment`.
    let place: String
    /// Whether the same source has set this setting before. The sources are the file, the environment and the flags.
    let isRepeated: Bool

    var nonEmpty: String? { text.isEmpty ? nil : text }
    /// Spaces may follow a comma.
    var commaSeparated: [String] { text.split(separator: ",").map { String($0.drop(while: \.isWhitespace)) } }
    var words: [String] { text.split { $0 == "," || $0.isWhitespace }.map(String.init) }

    /// The values of one source add up, and replace those of a source with lower precedence.
    func add<Element>(_ values: [Element], to list: inout [Element]) { list = (isRepeated ? list : []) + values }

    func invalid(_ expected: String) -> SwarmError {
        SwarmError(.invalidArgument, "\(variable)=\(text) in \(place): must be \(expected)")
    }

    /// For settings whose errors have a name of their own: `log level loud in the environment: must be …`.
    func require<Value>(_ value: Value?, _ subject: String, _ expected: String) throws(SwarmError) -> Value {
        guard let value else {
            throw SwarmError(.invalidArgument, "\(subject) \(text) in \(place): must be \(expected)")
        }
        return value
    }

    func bool() throws(SwarmError) -> Bool {
        switch text.lowercased() {
        case "1", "true", "yes", "on": return true
        case "0", "false", "no", "off", "": return false
        default: throw invalid("true or false")
        }
    }

    func percent() throws(SwarmError) -> Int {
        guard let number = Int(text.hasSuffix("%") ? text.dropLast() : text[...]), (0...100).contains(number) else {
            throw invalid("a percentage from 0 to 100")
        }
        return number
    }

    func duration() throws(SwarmError) -> Duration {
        guard let nanoseconds = try? GoDuration.parse(text), nanoseconds >= 0 else {
            throw invalid("a duration such as 5m or 24h")
        }
        return .nanoseconds(nanoseconds)
    }
}
