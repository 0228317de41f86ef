import SwarmModel

/// Finds the commands or flags that a mistyped word may stand for.
enum Suggestion {
    private static let maximumCount: Int = 3

    /// Whole commands, such as `swarmctl service ls`. `path` is that of `parent`.
    static func commands(for word: String, in parent: Command, path: String) -> [String] {
        // A verb whose noun was left out, such as `deploy`.
        var nouns: [String] = parent.children.filter { $0.child(word) != nil }.map(\.name).sorted()
        if nouns.count > maximumCount, nouns.contains("service") { nouns = ["service"] }
        // Hidden commands are Docker's short forms, except the one that shell completion calls.
        let names: [String] = parent.children.filter { $0.name != CompletionVerbs.candidates.name }
            .flatMap { [$0.name] + $0.aliases }
        // Beside an exact verb, only a plural's noun is as likely.
        let similar: [String] =
            nouns.isEmpty ? nearest(to: word, among: names + ["--help"]) : names.filter { $0 + "s" == word }
        return (similar + nouns.map { "\($0) \(word)" }).prefix(maximumCount).map { "\(path) \($0)" }
    }

    /// `name` has no leading dashes.
    static func flags(for name: String, among flags: [Flag]) -> [String] {
        if name.count == 1, flags.contains(where: { $0.short == name.first }) { return ["-" + name] }
        return nearest(to: name, among: flags.filter { !$0.isHidden }.map(\.name) + ["help"]).map { "--" + $0 }
    }

    /// The paragraph that ends a usage error. It is empty without suggestions.
    static func paragraph(_ suggestions: [String]) -> String {
        suggestions.isEmpty ? "" : "\n\nDid you mean " + suggestions.map { "'\($0)'" }.joined(separator: " or ") + "?"
    }

    private static func nearest(to word: String, among names: [String]) -> [String] {
        let ranks: [Int?] = names.map { rank(of: $0, for: word.lowercased()) }
        guard word.count > 1, let best = ranks.compactMap(\.self).min() else { return [] }
        return Array(zip(names, ranks).filter { $1 == best }.map(\.0).sorted().prefix(maximumCount))
    }

    /// Lower is nearer. Nil if the two are too different for a suggestion to help.
    private static func rank(of name: String, for typed: String) -> Int? {
        if name == typed { return 0 }
        // `service create` has --env where `service update` has --env-add.
        if name == typed + "-add" || typed == name + "-add" || name == "--" + typed { return 1 }
        let distance: Int = EditDistance.between(Array(typed.utf8), Array(name.utf8))
        let isSwapped: Bool = distance == 2 && typed.sorted() == name.sorted()
        if distance == 1 || isSwapped { return 2 }
        if typed.count >= 3, name.hasPrefix(typed) || name.hasSuffix("-" + typed) { return 3 }
        return distance == 2 && typed.count >= 5 ? 4 : nil
    }
}
