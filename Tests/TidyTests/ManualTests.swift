import FoundationEssentials
import Testing

/// Checks that the README and the manual refer only to things that exist.
@Suite struct ManualTests {
    private let pages: [ManualPage]

    init() throws { pages = try ManualPage.all() }

    private func page(_ name: String) throws -> ManualPage {
        try #require(pages.first { $0.path == ManualPage.folder + "/" + name })
    }

    private func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: TidyTests.root + "/" + path) }

    @Test func `every relative link and anchor resolves`() {
        let anchors = Dictionary(uniqueKeysWithValues: pages.map { ($0.path, $0.anchors) })
        for page in pages {
            for link in page.links {
                if !exists(link.path) {
                    Issue.record("\(page.path) links to \(link.path), which does not exist")
                } else if let anchor = link.anchor, anchors[link.path]?.contains(anchor) != true {
                    Issue.record("\(page.path) links to \(link.path)#\(anchor), but there is no such heading")
                }
            }
        }
    }

    @Test func `every page is reachable from the README`() {
        var reached: Set = ["README.md"]
        var pending = ["README.md"]
        while let path = pending.popLast() {
            let links = pages.first { $0.path == path }?.links ?? []
            pending += links.map(\.path).filter { reached.insert($0).inserted }
        }
        #expect(pages.map(\.path).filter { !reached.contains($0) } == [])
    }

    @Test func `every swarmctl command and flag in the manual exists`() throws {
        let reference = CommandReference(try page("reference/commands.md"))
        for page in pages {
            for line in page.code + page.inlineCode {
                for problem in reference.problems(in: line) { Issue.record("\(page.path): \(problem), in: \(line)") }
            }
        }
    }

    @Test(arguments: [
        ("swarmctl service crate web", "`swarmctl service crate` is not a command"),
        ("A=1 swarmctl -H ssh://a stack up --wiat b", "`swarmctl stack deploy` has no flag --wiat"),
        ("swarm ca --rotat", "`swarmctl swarm ca` has no flag --rotat"),
        ("true && swarmctl run -itZ busybox", "`swarmctl container run` has no flag -Z"),
        ("swarmctl service create --name web -p80:80 busybox httpd -f", nil),
        ("swarmctl node ls | grep -c Ready  # or swarmctl nodes", nil),
    ])
    func `the command check finds mistakes and accepts valid lines`(line: String, problem: String?) throws {
        #expect(CommandReference(try page("reference/commands.md")).problems(in: line).first == problem)
    }

    /// The test above checks those of `swarmctl`.
    @Test func `every default names a switch that exists, or says that it has none`() throws {
        let settings = try page("reference/settings.md").inlineCode.map { "swarmd " + $0.prefix { $0 != " " } }
        let options = try page("reference/extensions.md").inlineCode.map { "com.swarmd." + $0 }
        let rows = try page("reference/defaults.md").prose.filter { $0.hasPrefix("| ") }.dropFirst()
        #expect(!rows.isEmpty)
        for row in rows {
            let cell = String(try #require(row.split(separator: "|").last))
            let switches = ManualPage(path: "", text: cell).inlineCode
            #expect(!switches.isEmpty || cell.hasPrefix(" None"), "no switch in: \(row)")
            for name in switches where !name.hasPrefix("swarmctl ") {
                let start = name.split(separator: " ").prefix(2).joined(separator: " ")
                #expect(settings.contains(start) || options.contains(name), "no such switch: \(name)")
            }
        }
    }

    @Test func `every script, example and scenario in the manual exists`() {
        for page in pages {
            let words = (page.code + page.inlineCode).flatMap { line in
                line.split { !($0.isLetter || $0.isNumber || "/._-".contains($0)) }.map(String.init)
            }
            // Capital letters after `Compose/` name a folder of the module, not an example.
            for word in words where word.hasPrefix("Scripts/") || word.starts(with: /Compose\/[a-z]/) {
                #expect(exists(word), "\(page.path) names \(word)")
            }
            for word in words where word.hasSuffix(".sh") && !word.contains("/") && page.path.contains("/internals/") {
                #expect(exists("Tests/ClusterTests/Scenarios/" + word), "\(page.path) names the scenario \(word)")
            }
        }
    }

    @Test func `a scenario runs every page that shows a command's output`() throws {
        let folder = TidyTests.root + "/Tests/ClusterTests/Scenarios/"
        let scripts = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".sh") }
            .map { try String(contentsOfFile: folder + $0, encoding: .utf8) }.joined()[...]
        for page in pages where page.code.contains(where: { $0.hasPrefix("$ ") }) {
            let name = page.path == "README.md" ? "../../README.md" : page.path.dropFirst(ManualPage.folder.count + 1)
            if !scripts.containsBytes(of: "run_examples \(name)") { Issue.record("no scenario runs \(page.path)") }
        }
    }

    @Test func `every decision that a comment cites has a heading`() throws {
        let numbers = try page("internals/decisions.md").anchors.map { $0.prefix(while: \.isNumber) }
        for file in TidyTests.files(under: "Sources") {
            for line in file.lines where line.utf8.contains(UInt8(ascii: "/")) {
                for rest in line.split(separator: "(decision ", omittingEmptySubsequences: false).dropFirst() {
                    #expect(numbers.contains(rest.prefix(while: \.isNumber)), "\(file.path): \(line)")
                }
            }
        }
    }
}
