import Admission
import SwarmCore

/// One matcher of a rule with its arguments, as Traefik understands it.
struct RuleCall {
    private typealias Mistake = RuleCheck.Mistake

    /// The matchers, with the numbers of arguments that they take in Traefik 3.
    private static let httpMatchers: [String: ClosedRange<Int>] = [
        "ClientIP": 1...1, "Header": 2...2, "HeaderRegexp": 2...2, "Host": 1...1, "HostRegexp": 1...1, "Method": 1...1,
        "Path": 1...1, "PathPrefix": 1...1, "PathRegexp": 1...1, "Query": 1...2, "QueryRegexp": 1...2,
    ]
    private static let tcpMatchers: [String: ClosedRange<Int>] = [
        "ALPN": 1...1, "ClientIP": 1...1, "HostSNI": 1...1, "HostSNIRegexp": 1...1,
    ]
    private static let oldHTTPMatchers: [String] = [
        "ClientIP", "Headers", "HeadersRegexp", "Host", "HostHeader", "HostRegexp", "Method", "Path", "PathPrefix",
        "Query",
    ]

    private let written: String
    private let arguments: [RouterRule.Argument]
    private let syntax: RuleCheck
    private let known: [String]
    /// Its usual spelling; nil if Traefik does not know it.
    private let name: String?
    /// The arguments without their escapes; nil if one has an escape that is not read here.
    private let values: [String]?

    init(_ written: String, _ arguments: [RouterRule.Argument], under syntax: RuleCheck) {
        let current: [String] = Array((syntax.isHTTP ? Self.httpMatchers : Self.tcpMatchers).keys)
        let known: [String] = syntax.isHTTP && syntax.isOld ? Self.oldHTTPMatchers : current
        let values: [String] = arguments.compactMap(Self.value)
        self.written = written
        self.arguments = arguments
        self.syntax = syntax
        self.known = known
        self.values = values.count == arguments.count ? values : nil
        name = known.first { name in
            let lower: String = name.lowercased()
            return [name, lower, name.uppercased(), String(name.prefix(1)) + lower.dropFirst()].contains(written)
        }
    }

    /// Why Traefik drops the whole router.
    var rejection: RuleCheck.Mistake? {
        guard let name else {
            let text: String = "has the unknown matcher \(written.prefix(40)) in its rule"
            return Mistake(text: text, remedy: "use one of " + known.sorted().joined(separator: ", "))
        }
        if arguments.contains(where: \.text.isEmpty) {
            return Mistake(
                text: "has an empty value in its \(name)", remedy: "correct it, or the variable that fills it")
        }
        if arguments.contains(where: Self.hasUnknownEscape) {
            return Mistake(text: "has a backslash in double quotes in its \(name)", remedy: "use backticks")
        }
        if !syntax.isOld, let counts = Self.httpMatchers[name] ?? Self.tcpMatchers[name],
            !counts.contains(arguments.count)
        {
            guard counts.upperBound == 1 else {
                return Mistake(
                    text: "has a wrong number of values in its \(name)", remedy: "write \(name)(`KEY`, `VALUE`)")
            }
            return Mistake(text: "lists several names in one \(name)", remedy: "write \(name)(`a`) || \(name)(`b`)")
        }
        guard let values else { return nil }
        if name.hasSuffix("Regexp"), !syntax.isOld, name != "QueryRegexp" || values.count == 2,
            let reason = values.last.flatMap({ RulePattern($0).mistake })
        {
            return Mistake(text: "has \(reason) in its \(name)", remedy: "write a regular expression of Go")
        }
        return values.lazy.compactMap { rejection(of: $0, by: name) }.first
    }

    /// A request matches the call if it meets one of these.
    var conditions: [RuleCondition] {
        let whole: RuleCondition = .other([name ?? written] + (values ?? arguments.map { "\($0)" }))
        guard let name, let values else { return [whole] }
        let found: [RuleCondition] = values.compactMap { condition(of: $0, by: name) }
        return found.count == values.count ? found : [whole]
    }

    /// What can match a request, but hardly the ones that were meant.
    var doubt: RuleCheck.Mistake? {
        guard let name, name == "Path" || name == "PathPrefix", let values,
            values.contains(where: { $0.hasSuffix("*") || !syntax.isOld && $0.contains("{") })
        else { return nil }
        return Mistake(
            text: "has a * or a placeholder in its \(name), which matches only itself",
            remedy: "use a PathPrefix without it, or a PathRegexp", isFatal: false)
    }

    private func rejection(of value: String, by name: String) -> RuleCheck.Mistake? {
        switch name {
        case "Path" where !value.hasPrefix("/"), "PathPrefix" where !value.hasPrefix("/"):
            Mistake(text: "has a \(name) without a leading slash", remedy: "begin it with /")
        case "ClientIP" where IPSubnet(value) == nil && !(value.contains(":") && value.contains(".")):
            Mistake(text: "has an invalid ClientIP", remedy: "give one address or subnet, such as 10.0.0.0/8")
        case "HostSNI" where value != "*" && !syntax.hasTLS:
            Mistake(text: "has a name in its HostSNI, but no TLS", remedy: "write HostSNI(`*`), or set tls=true")
        case "Host" where !Self.isASCII(value), "HostRegexp" where !Self.isASCII(value):
            Mistake(text: "has a character outside ASCII in its \(name)", remedy: "write the name in Punycode (xn--)")
        default: nil
        }
    }

    private func condition(of value: String, by name: String) -> RuleCondition? {
        switch name {
        case "Host", "HostHeader", "HostSNI": return Self.host(value, by: name)
        case "Path", "PathPrefix":
            guard !value.contains("{"), !value.contains("%") else { return nil }
            return name == "Path" ? .path(value) : .pathPrefix(value)
        case "ClientIP": return IPSubnet(value).map(RuleCondition.client)
        case "Method":
            guard value.contains(where: { $0 == "," || $0.isWhitespace }) else { return .method(value.uppercased()) }
            return .impossible(text: "has a comma or a space in its Method", remedy: "write Method(`a`) || Method(`b`)")
        case "HostRegexp", "HostSNIRegexp":
            guard !syntax.isOld, RulePattern(value).needsPlaceholder else { return nil }
            return .impossible(
                text: "has a placeholder of Traefik 2 in its \(name)",
                remedy: "write a regular expression, such as `^.+\\.example\\.com$`")
        default: return nil
        }
    }

    private static func host(_ value: String, by name: String) -> RuleCondition? {
        if value.contains(where: \.isWhitespace) {
            return .impossible(
                text: "has a space or a line break in its \(name)", remedy: "correct it, or the variable that fills it")
        }
        // Traefik removes the port and the brackets from a request's host, so an IPv6 address stands bare.
        if value.contains(where: { "/?#@[".contains($0) }) || value.count(where: { $0 == ":" }) == 1 {
            return .impossible(text: "has a scheme, a port or a path in its \(name)", remedy: "give only the name")
        }
        if value.contains(",") {
            return .impossible(text: "lists several names in one \(name)", remedy: "write \(name)(`a`) || \(name)(`b`)")
        }
        let rest: Substring = value.drop { $0 == "*" }
        if rest.contains(where: { "*{}$'\"`\\^()|+".contains($0) }) || value.hasPrefix(".") {
            return .impossible(
                text: "has a pattern, a quote or an unfilled variable in its \(name)",
                remedy: "give one name, which may begin with `*.`, or use \(name == "HostSNI" ? name : "Host")Regexp")
        }
        return HostName.normalized(value).map(RuleCondition.host)
    }

    private static func isASCII(_ text: String) -> Bool { text.utf8.allSatisfy { $0 < 0x80 } }

    private static func value(of argument: RouterRule.Argument) -> String? {
        guard !argument.isRaw else { return argument.text }
        let parts: [Substring] = argument.text.split(separator: "\\\\", omittingEmptySubsequences: false)
        return parts.contains { $0.contains("\\") } ? nil : parts.joined(separator: "\\")
    }

    private static func hasUnknownEscape(_ argument: RouterRule.Argument) -> Bool {
        guard !argument.isRaw else { return false }
        var rest: Substring.UTF8View = argument.text[...].utf8
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\"), let next = rest.popFirst() else { continue }
            if !"abfnrtv\\\"xuU01234567".utf8.contains(next) { return true }
        }
        return false
    }
}
