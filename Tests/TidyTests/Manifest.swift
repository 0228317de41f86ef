import FoundationEssentials

/// The table of modules in `Package.swift`.
enum Manifest {
    static let text = (try? String(contentsOfFile: TidyTests.root + "/Package.swift", encoding: .utf8)) ?? ""

    static let rows: [String: (tier: String, imports: [String])] = Dictionary(
        uniqueKeysWithValues: text.matches(of: /Module\(\s*"(\w+)", \.(\w+)(?:,\s*\[([^\]]*)\])?/).map { row in
            (String(row.1), (String(row.2), (row.3 ?? "").matches(of: /"(\w+)"/).map { String($0.1) }))
        })

    /// What a module may import: the modules in its row, and what those may import.
    static func imports(of module: String) -> Set<String> {
        var allowed: Set<String> = []
        var pending = [module]
        while let name = pending.popLast() {
            pending += rows[name]?.imports.filter { allowed.insert($0).inserted } ?? []
        }
        return allowed
    }
}
