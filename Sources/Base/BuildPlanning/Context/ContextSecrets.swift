/// Decides which files with secrets stay out of a build's context, so that `COPY . /app` puts none into the image.
///
/// A file is sent only if it is asked for by name: by a step's source, or by an exception in the ignore file.
package struct ContextSecrets: Sendable {
    /// Relative to the context, as all paths here are.
    package private(set) var omitted: Set<String> = []
    /// The omitted files that a step would have got.
    private var withheld: Set<String> = []
    /// The files that one step names, and that another one therefore gets with their folder.
    private var exposed: Set<String> = []

    package init() {}

    /// `files` has the paths of each file, which are two for a link. `plan` is nil if there is no valid Dockerfile.
    package init(_ files: [[String]], plan: BuildPlan?, rules: IgnoreRules) {
        let sources = plan.flatMap(Self.sources) ?? ["/"]
        var named: Set<String> = []
        for paths in files {
            let isNamed = paths.contains { path in sources.contains { Self.names($0, path) } }
            if isNamed || paths.contains(where: { rules.patterns.contains("!" + $0) }) { named.formUnion(paths) }
        }
        for path in files.joined() where !rules.excludes(path) {
            let isSweptUp = sources.contains { Self.covers($0, path) && !Self.names($0, path) }
            if !named.contains(path) {
                omitted.insert(path)
                if isSweptUp { withheld.insert(path) }
            } else if isSweptUp, !rules.patterns.contains("!" + path) {
                exposed.insert(path)
            }
        }
    }

    /// What the user is told before the build.
    package var notices: [String] {
        let left = "left out of the build context, to keep secrets out of the image: "
        return
            (withheld.isEmpty
            ? [] : [left + withheld.sorted().joined(separator: ", ") + ". COPY one by name to use it"])
            + exposed.sorted().map {
                "\($0) may hold secrets, and is in the build context because the Dockerfile names it. So a step that "
                    + "copies its folder gets it too, unless it has --exclude"
            }
    }

    /// What the steps read from the context. The base images are not known yet, and so neither are their triggers.
    private static func sources(of plan: BuildPlan) -> [String]? {
        let rights = BuildRights(usesHostNetwork: true, forbidsHostPaths: false)
        return (try? BuildSteps(plan, images: [:], rights: rights))?.stages.flatMap(\.steps).flatMap {
            step -> [String] in
            switch step.action {
            case .copy(let copy) where copy.from == nil:
                return copy.items.compactMap { item in
                    if case .files(let path, let only) = item { path + (only ?? "") } else { nil }
                }
            case .run(let run): return run.mounts.filter { $0.kind == .bind && $0.from == nil }.map { "/" + $0.source }
            default: return []
            }
        }
    }

    private static func covers(_ source: String, _ path: String) -> Bool {
        let rules = IgnoreRules(patterns: [source])
        return rules.patterns.isEmpty || rules.excludes(path)
    }

    /// `.env` and `.env*` name a file. A folder does not, and neither does `*` or `*.txt`.
    private static func names(_ source: String, _ path: String) -> Bool {
        let (wanted, parts) = (source.split(separator: "/").filter { $0 != "." }, path.split(separator: "/"))
        guard let last = wanted.last, let name = parts.last, wanted.count == parts.count || wanted.contains("**") else {
            return false
        }
        let start = last.prefix { !"*?[".contains($0) }
        return covers(source, path) && Glob(String(last)).matches(name) && start.contains { $0.isLetter || $0.isNumber }
    }
}
