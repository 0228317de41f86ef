/// Decides which of a user's values are shown, because any of them may be a password. Names always stay.
///
/// A role that may update a service gets its whole specification, so no client writes a placeholder back.
package enum Redaction: Sendable {
    /// For callers without the right `environment`. They keep labels, which configure proxies such as Traefik.
    case forViewers
    /// For plans and differences, which end up in pipelines' logs. It also hides most labels.
    case forLogs

    /// Stands for a field's value.
    package static let placeholder = "<redacted>"

    /// The last words of Traefik's labels that only say where requests go.
    private static let routingWords: Set<String> = [
        "enable", "rule", "entrypoints", "middlewares", "service", "priority", "tls", "certresolver", "network", "port",
        "scheme",
    ]
    private static let checkKinds: Set<String> = ["NONE", "CMD", "CMD-SHELL"]

    package static func environment(_ entries: [String]) -> [String] {
        entries.map { entry in
            // By bytes: a combining mark after "=" would make the two one character.
            let name = entry.utf8.prefix { $0 != UInt8(ascii: "=") }
            guard name.count < entry.utf8.count else { return entry }
            return String(decoding: name, as: UTF8.self) + "=" + placeholder
        }
    }

    /// The options of a volume, log or secret driver. Each plugin has its own, so no value stays.
    package static func options(_ options: [String: String]) -> [String: String] {
        options.mapValues { _ in placeholder }
    }

    /// One placeholder stands for all the words.
    package static func arguments(_ words: [String]) -> [String] { words.isEmpty ? [] : [placeholder] }

    /// Keeps the program's name.
    package static func commandLine(_ words: [String]) -> [String] {
        guard let program = words.first, isProgram(program) else { return arguments(words) }
        return [program] + arguments(Array(words.dropFirst()))
    }

    /// Keeps the kind of a health check's test.
    static func check(_ test: [String]) -> [String] {
        guard let kind = test.first, checkKinds.contains(kind) else { return arguments(test) }
        return [kind] + arguments(Array(test.dropFirst()))
    }

    /// A whole command line or an assignment is often put in a program's place by mistake.
    static func isProgram(_ word: String) -> Bool {
        !word.hasPrefix("-") && word.allSatisfy { $0.isLetter || $0.isNumber || "/._-+".contains($0) }
    }

    package func labels(_ labels: [String: String]) -> [String: String] {
        var shown = labels
        for (name, value) in labels {
            if case let text = label(name, value), text != value { shown[name] = text }
        }
        return shown
    }

    package func label(_ name: String, _ value: String) -> String {
        // It would confirm a guess of a config's data.
        guard name != StackLabel.digest else { return Self.placeholder }
        guard name.hasPrefix(ServiceOptionTable.prefix) else {
            return self == .forViewers || Self.isHarmless(label: name, value) ? value : Self.placeholder
        }
        guard let row = ServiceOptionTable.row(label: name) else { return value }
        if row.syntax.isCommand { return Self.placeholder }
        guard let query = value.firstIndex(of: "?"), HTTPProbeTarget(value) != nil else { return value }
        return value[...query] + Self.placeholder
    }

    private static func isHarmless(label name: String, _ value: String) -> Bool {
        if name == StackLabel.namespace || name == StackLabel.image { return true }
        let words = name.lowercased().split(separator: ".")
        guard words.first == "traefik", !words.dropLast().contains("middlewares"), let last = words.last else {
            return false
        }
        // A rule can demand a token in a header or a query.
        return routingWords.contains(String(last)) && !["header", "query"].contains { value.lowercased().contains($0) }
    }
}
