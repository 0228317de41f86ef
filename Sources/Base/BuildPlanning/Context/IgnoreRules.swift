/// The rules of a `.dockerignore` file. The last rule that matches a path, or a folder above it, decides.
package struct IgnoreRules: Sendable {
    package static let maximumBytes = 64 << 10

    private struct Rule: Sendable {
        /// One for each component of the path. Nil stands for `**`.
        var parts: [Glob?]
        var isException: Bool

        /// How many parts can have been used up after each prefix of the path, and whether a prefix matched them all.
        func follow(_ path: [Substring]) -> (matches: Bool, mayMatchBelow: Bool) {
            var states: Set = [0]
            for name in path {
                var next: Set<Int> = []
                for var index in states {
                    while index < parts.count, parts[index] == nil {
                        next.formUnion([index, index + 1])
                        index += 1
                    }
                    if index < parts.count, parts[index]?.matches(name) == true { next.insert(index + 1) }
                }
                if next.contains(parts.count) { return (true, true) }
                if next.isEmpty { return (false, false) }
                states = next
            }
            return (false, true)
        }
    }

    private var rules: [Rule] = []
    /// Without comments, spaces around them, or needless slashes and dots.
    package private(set) var patterns: [String] = []

    package init(_ text: String) {
        self.init(patterns: text.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("#") }.map(String.init))
    }

    /// `COPY --exclude` and `--parents` use the same patterns.
    package init(patterns: [String]) {
        for line in patterns {
            let isException = line.trimmed.hasPrefix("!")
            var names: [Substring] = []
            for name in line.trimmed.dropFirst(isException ? 1 : 0).trimmed.split(separator: "/") where name != "." {
                if name == "..", !names.isEmpty { names.removeLast() } else { names.append(name) }
            }
            // `**.log` matches in every folder.
            var parts: [Glob?] = []
            for name in names {
                if name.hasPrefix("**"), parts.isEmpty || parts[parts.count - 1] != nil { parts.append(nil) }
                if name != "**" { parts.append(Glob(String(name))) }
            }
            guard !parts.isEmpty else { continue }
            rules.append(Rule(parts: parts, isException: isException))
            self.patterns.append((isException ? "!" : "") + names.joined(separator: "/"))
        }
    }

    /// The files that may hold the rules, in order of precedence.
    package static func fileNames(dockerfile: String, usesBuilderImage: Bool) -> [String] {
        [usesBuilderImage ? ".s2iignore" : dockerfile + ".dockerignore", ".dockerignore"]
    }

    package func excludes(_ path: String) -> Bool {
        let names = path.split(separator: "/")
        return rules.last { $0.follow(names).matches }?.isException == false
    }

    /// Whether a rule could match something below this folder.
    package func mayMatch(below folder: String) -> Bool {
        rules.contains { $0.follow(folder.split(separator: "/")).mayMatchBelow }
    }

    /// Whether an exception could bring back something below this excluded folder.
    package func mayInclude(below folder: String) -> Bool {
        let names = folder.split(separator: "/")
        return rules.contains { $0.isException && $0.follow(names).mayMatchBelow }
    }
}
