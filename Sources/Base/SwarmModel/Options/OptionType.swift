import SwarmCore

/// How an option's value is written.
package struct OptionSyntax: Sendable {
    package enum Form: Sendable {
        case single
        /// A flag without a value means true.
        case toggle
        /// Items joined by commas. A flag can be repeated, and a stack file can have a list.
        case list
    }

    /// The type's name in `--help`.
    package let name: String
    /// Completes "must be …".
    package let expectation: String
    package var form = Form.single
    /// A command may hold a password.
    var isCommand = false
    /// Values that completion offers.
    package var suggestions: [String] = []
}

/// Parses and prints the values of one type.
struct OptionType<Value: Sendable & Equatable>: Sendable {
    let syntax: OptionSyntax
    let format: @Sendable (Value) -> String
    /// Returns nil for invalid text, or throws a more exact reason than the syntax's expectation.
    let convert: @Sendable (String) throws -> Value?

    func parse(_ text: String) throws(SwarmError) -> Value {
        var detail = ""
        do {
            if let value = try convert(text.trimmed) { return value }
        } catch {
            detail = " (\(error))"
        }
        throw SwarmError(.invalidArgument, "must be \(syntax.expectation)\(detail)")
    }

    /// An invalid text counts as absent: a release that did not know the option may have stored it.
    func value(of text: String?, default defaultValue: Value) -> Value {
        guard let text else { return defaultValue }
        do { return try parse(text) } catch { return defaultValue }
    }
}

extension OptionType where Value == Bool {
    static var bool: Self {
        OptionType(
            syntax: OptionSyntax(
                name: "", expectation: "true or false", form: .toggle, suggestions: ["true", "false"]),
            format: { "\($0)" },
            convert: { text in
                switch text.lowercased() {
                case "true", "t", "1", "yes", "on": true
                case "false", "f", "0", "no", "off": false
                default: nil
                }
            })
    }
}

extension OptionType where Value == Duration? {
    /// `off` and zero are nil.
    static func durationOrOff(maximum: Duration) -> Self {
        let limit = GoDuration.format(maximum.wholeNanoseconds)
        return OptionType(
            syntax: OptionSyntax(
                name: "duration", expectation: "a duration such as 30s or 5m, at most \(limit), or off",
                suggestions: ["off"]),
            format: { $0.map { GoDuration.format($0.wholeNanoseconds) } ?? "off" },
            convert: { text in
                guard let nanoseconds = text == "off" ? 0 : try? GoDuration.parse(text),
                    (0...maximum.wholeNanoseconds).contains(nanoseconds)
                else { return .none }
                return .some(nanoseconds == 0 ? nil : .nanoseconds(nanoseconds))
            })
    }
}

extension OptionType where Value == Int64 {
    static var bytes: Self {
        OptionType(
            syntax: OptionSyntax(name: "bytes", expectation: "a size above zero, such as 256m or 1g"),
            format: { $0.isMultiple(of: 1 << 20) ? "\($0 >> 20)m" : "\($0)" },
            convert: { text in (try? ByteCount.flag.parse(text)).flatMap { $0 > 0 ? $0 : nil } })
    }
}

extension OptionType where Value == [DeviceOption] {
    static var devices: Self {
        let maximum = 256
        return OptionType(
            syntax: OptionSyntax(
                name: "list", expectation: "up to \(maximum) of HOST-PATH[:CONTAINER-PATH][:rwm], joined by commas",
                form: .list),
            format: { $0.map { "\($0.hostPath):\($0.containerPath):\($0.access)" }.joined(separator: ",") },
            convert: { text in
                if text.split(separator: ",").contains(where: { DeviceClaim.isQualifiedName(String($0)) }) {
                    throw SwarmError(.invalidArgument, "the name of a CDI device belongs in container.cdi-devices")
                }
                let devices = try text.split(separator: ",").map { try DeviceOption(String($0).trimmed) }
                if let relative = devices.first(where: { !$0.hostPath.hasPrefix("/") }) {
                    throw SwarmError(.invalidArgument, "\(relative.hostPath) is not an absolute path")
                }
                return devices.count <= maximum && !text.utf8.contains(0) ? devices : nil
            })
    }
}
