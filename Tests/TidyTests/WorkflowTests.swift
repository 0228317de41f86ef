import FoundationEssentials
import Testing

@Suite struct WorkflowTests {
    /// The lines of a file that are no comments of YAML or the shell.
    private func lines(of path: String) throws -> [Substring] {
        let text = try String(contentsOfFile: TidyTests.root + "/" + path, encoding: .utf8)
        return text.split(separator: "\n").map { $0.drop { $0 == " " } }.filter { !$0.hasPrefix("#") }
    }

    /// GitHub's runners have not loaded `br_netfilter`, and a job's container has no modules of its own.
    @Test func `the release's tests have every kernel module that a node needs`() throws {
        let facts = try lines(of: "Sources/Base/Reports/Diagnosis/HostFacts.swift").joined(separator: " ")
        let list = try #require(facts.firstMatch(of: /let requiredModules\b[^=]*= \[([^\]]+)\]/)).1
        let required = Set(list.matches(of: /\w+/).map(\.output))
        #expect(required.contains("br_netfilter"))

        let before = try lines(of: ".github/workflows/release.yml").prefix { !$0.hasPrefix("Scripts/test") }
        #expect(before.contains("- /lib/modules:/lib/modules:ro"))
        let loaded = before.filter { $0.hasPrefix("modprobe --all ") }.flatMap { $0.split(separator: " ") }
        #expect(required.subtracting(loaded).sorted() == [], "load these in .github/workflows/release.yml")
    }

    @Test func `CI first runs the README's test command on the build of quickstart`() throws {
        let commands = try lines(of: ".ci/run").filter { $0.hasPrefix("Scripts/build") || $0.hasPrefix("Scripts/test") }
        #expect(commands.prefix(2) == ["Scripts/build", "Scripts/test --no-skips --no-warnings"])
    }
}
