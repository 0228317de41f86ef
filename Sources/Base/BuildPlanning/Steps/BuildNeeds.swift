/// What the steps of a build take from its client.
package struct BuildNeeds: Sendable, Equatable {
    /// Relative to the context, and perhaps with wildcards. Nil if all of it may be needed.
    ///
    /// It is no set, because names that Swift takes for equal can be different files.
    package private(set) var paths: [String]? = []
    package private(set) var secrets: Set<String> = []
    /// The IDs of ssh agents.
    package private(set) var agents: Set<String> = []
    /// What `ADD` fetches, which the client's policy has to allow.
    package private(set) var downloads: [String] = []
    package private(set) var repositories: [GitSource] = []

    package init(_ steps: BuildSteps) {
        for step in steps.stages.flatMap(\.steps) {
            switch step.action {
            case .copy(let copy) where copy.from == nil:
                for item in copy.items {
                    switch item {
                    case .files(let path, let only): add(path + (only ?? ""))
                    case .download(let url, _): downloads.append(url)
                    case .repository(let source): repositories.append(source)
                    case .document: break
                    }
                }
            case .run(let run):
                for mount in run.mounts {
                    if mount.kind == .bind, mount.from == nil { add(mount.source) }
                    if mount.kind == .secret { secrets.insert(mount.id) }
                    if mount.kind == .ssh { agents.insert(mount.id) }
                }
            default: break
            }
        }
    }

    /// The folder above the first wildcard is needed even if nothing matches.
    private mutating func add(_ path: String) {
        let names: [Substring] = path.split(separator: "/").filter { $0 != "." }
        let fixed: ArraySlice<Substring> = names.prefix { !Glob.hasWildcards($0) }
        let pattern: ArraySlice<Substring> = names.prefix { !$0.contains("**") }
        // As a pattern of the client's, such a name would mean something else.
        let isPlain: Bool = names.allSatisfy {
            $0 != ".." && !$0.hasPrefix("!") && !$0.contains("\\") && $0.first?.isWhitespace == false
                && $0.last?.isWhitespace == false
        }
        guard isPlain, !pattern.isEmpty else { return paths = nil }
        if !fixed.isEmpty, fixed.count < pattern.count { paths?.append(fixed.joined(separator: "/")) }
        paths?.append(pattern.joined(separator: "/"))
    }
}
