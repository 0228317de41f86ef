import FoundationEssentials
import Testing

/// Every test is in exactly one tier of `Tests/tiers.txt`, and every row there names a test.
@Suite struct TierTests {
    private let folder = TidyTests.root + "/Tests/ClusterTests/Scenarios/"
    private let names = TierTable.rows.map(\.name)
    private var scenarios: [String] { names.filter { $0.wholeMatch(of: /\S+\.sh(:\S+)?/) != nil } }
    private var scripts: [String] { names.filter { $0.hasPrefix("Scripts/") } }
    private var units: Set<String> { Set(names).subtracting(scenarios + scripts) }

    @Test func `each row is there once, under a tier`() {
        #expect(Dictionary(grouping: names) { $0 }.filter { $0.value.count > 1 }.keys.sorted() == [])
        #expect(Set(TierTable.rows.map(\.tier)) == Set(TierTable.tiers))
    }

    @Test func `each mark is on a row that can have it`() {
        for row in TierTable.rows where row.mark != nil {
            let isUnit = units.contains(row.name)
            let fits =
                switch row.mark {
                case "again": isUnit && row.tier != "first"
                case "optimized" where isUnit: row.tier != "first" && testsPureModules(row.name)
                case "optimized": row.tier == "release"
                default: false
                }
            #expect(fits, "\(row.name) cannot be under that heading")
        }
    }

    private func testsPureModules(_ row: String) -> Bool {
        let subject = String(row.prefix { $0 != "." }.dropLast("Tests".count))
        return subject == "Deployment" || TidyTests.tiers[subject] == "pure"
    }

    /// A run leaves out a higher tier's suite with all its tests.
    @Test func `no test is in a lower tier than its suite`() {
        let units = units
        let rows = TierTable.rows.filter { units.contains($0.name) }
        for row in rows {
            let suite = rows.first { row.name.hasPrefix($0.name + "/") && $0.mark != "again" }
            let allowed = TierTable.tiers.drop { $0 != suite?.tier ?? "first" }
            #expect(allowed.contains(row.tier), "move \(row.name) to the tier of its suite")
        }
    }

    @Test func `every scenario, part and section has a row`() throws {
        let paths = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".sh") }
        let texts = try paths.map { try String(contentsOfFile: folder + $0, encoding: .utf8) }
        var found: Set<String> = []
        for (path, text) in zip(paths, texts) {
            found.formUnion(text.matches(of: /is_selected ["']?([\w.\/-]+:[\w-]+)/).map { String($0.1) })
            let steps = path.split(separator: "/")
            let hasParts = paths.contains { $0.hasPrefix("\(path.dropLast(2))d/") }
            // Scripts in deeper folders are parts too, unless another script uses them.
            let tail = steps.suffix(2).joined(separator: "/")
            let isHelper = steps.count > 2 && texts.contains { $0.contains(tail) }
            if steps.count == 1 ? !hasParts : steps[0].hasSuffix(".d") && !isHelper {
                found.insert(path)
            }
        }
        found.subtract(["common.sh", "one-node.sh"])
        #expect(found.subtracting(scenarios).sorted() == [], "add these to Tests/tiers.txt")
        #expect(Set(scenarios).subtracting(found).sorted() == [], "remove these from Tests/tiers.txt")
    }

    /// A target is in the first tier, and a suite or test of it may be in a higher one.
    @Test func `every target has a row, and every row of unit tests names some`() {
        let files = Dictionary(grouping: TidyTests.files(under: "Tests")) { file in
            String(file.path.split(separator: "/").dropFirst().first { $0.hasSuffix("Tests") } ?? "")
        }
        #expect(Set(files.keys).subtracting(units).sorted() == [], "add these to Tests/tiers.txt")
        for row in units {
            let steps = row.split(separator: "/", maxSplits: 1)
            let (path, test) = (steps[0].split(separator: "."), steps.dropFirst().first)
            #expect((TierTable.tier(of: row) == "first") == (path.count == 1), "\(row) cannot be in that tier")
            let marks = path.dropFirst().map { ["struct \($0) ", "class \($0) ", "extension \($0) "] }
            let exists = files[String(path[0]), default: []].contains { file in
                (marks + (test.map { [["func `\($0)`"]] } ?? [])).allSatisfy { forms in
                    file.lines.contains { line in forms.contains { line.containsBytes(of: $0) } }
                }
            }
            #expect(exists, "Tests/tiers.txt names \(row), which does not exist")
        }
    }

    @Test func `scripts are in the release tier`() {
        for script in scripts {
            #expect(TierTable.tier(of: script) == "release")
            #expect(FileManager.default.isExecutableFile(atPath: TidyTests.root + "/" + script.prefix { $0 != " " }))
        }
    }

    /// An exit test waits for any child of the process, and spins for ever on one that another test has not collected.
    @Test func `no test is an exit test`() {
        let users = TidyTests.files(under: "Tests").filter { file in
            file.lines.contains { $0.containsBytes(of: "(processExits" + "With:") }
        }
        #expect(users.map(\.path) == [])
    }
}
