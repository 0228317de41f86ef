import SwarmModel
import Testing

@testable import Compose

/// Each way in which small files expand ends at a limit. `Scripts/bench inputs` measures the cost.
@Suite struct ExpansionTests {
    private static let long = String(repeating: "x", count: 100_000)
    /// `V16` has 512 KiB.
    private static let doubling = "V0=xxxxxxxx\n" + (0..<16).map { "V\($0 + 1)=$V\($0)$V\($0)\n" }.joined()

    /// Copies of a text, with each copy's number for `#`.
    private static func each(_ count: Int, _ text: String, separator: String = ", ") -> String {
        (0..<count).map { text.replacing("#", with: "\($0)") }.joined(separator: separator)
    }

    private static func services(_ count: Int, _ keys: String) -> String {
        "services:\n" + each(count, "  s#: {image: x, \(keys)}\n", separator: "")
    }

    private func translated(_ text: String, _ files: [String: String]) throws(StackFileErrors) -> StackSpecs {
        let all = FilesInMemory(files.merging(["/p/stack.yml": text]) { $1 })
        return try StackLoader.load(["stack.yml"], StackOptions(workingDirectory: "/p"), from: all)
            .specs(stack: "st", from: all)
    }

    private func expectRefusal(
        _ text: String, _ words: String, files: [String: String] = [:],
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        let error = #expect(throws: StackFileErrors.self, sourceLocation: sourceLocation) {
            try translated(text, files)
        }
        let found = error?.diagnostics.map { $0.position != nil && $0.message.contains(words) }
        #expect(found == [true], "\(error?.description.prefix(300) ?? "")", sourceLocation: sourceLocation)
    }

    @Test(arguments: [("&a @", "*a"), ("&a @", "{*a : v}"), ("&a {? @ : v}", "{<<: *a}")])
    func `aliases pay for texts and keys`(anchor: String, use: String) {
        expectRefusal(
            "x-a: \(anchor.replacing("@", with: Self.long))\nx-b: [\(Self.each(200, use))]",
            "aliases repeat more than 16 MiB")
    }

    @Test func `a key that is looked at twice is paid for once`() throws {
        _ = try translated("x-a: &a \(Self.long)\nx-b:\n" + Self.each(160, "- *a\n", separator: ""), [:])
    }

    @Test func `the keys above a value are bounded`() {
        let key = String(repeating: "k", count: 1000)
        expectRefusal("x-a: {\(key): {\(key): {\(key): v}}}", "more than 2048 bytes")
    }

    @Test func `extends pays for what it inherits`() {
        let heirs = Self.services(600, "extends: base")
        expectRefusal(heirs + "  base: {environment: {\(Self.each(1000, "K#: v"))}}", "more than 500000 values")
        expectRefusal(heirs + "  base: {environment: {A: \(Self.long)}}", "more than 32 MiB of text")
    }

    @Test func `included files share one budget`() {
        let file = "x-a: &a \(Self.long)\nx-b: [\(Self.each(150, "*a"))]"
        expectRefusal("include: [i.yml, i.yml, i.yml]", "more than 32 MiB of text", files: ["/p/i.yml": file])
    }

    @Test(arguments: [
        "environment: [A=$V16]", "environment: [V16]", "hostname: $V16$V16$V16", "env_file: [{path: e#}]",
    ])
    func `variables pay wherever they are put in`(keys: String) {
        var files = ["/p/.env": Self.doubling]
        for number in 0..<100 { files["/p/e\(number)"] = "A=$V16" }
        expectRefusal(Self.services(100, keys), "more than 32 MiB of text", files: files)
    }

    @Test(arguments: ["env_file", "label_file"])
    func `each use of a file of variables counts`(key: String) {
        let file = Self.each(2000, "K#=v", separator: "\n")
        expectRefusal(Self.services(600, "\(key): e"), "more than 1000000 variables", files: ["/p/e": file])
    }

    @Test func `the ports of all services count together`() {
        expectRefusal(Self.services(200, "ports: ['1-16000:1-16000']"), "more than 40000 ports")
    }

    @Test func `mounts pay for their volume, and configs for their file`() {
        let volume = "volumes: {data: {labels: {a: \(Self.long)}}}"
        expectRefusal(Self.services(400, "volumes: ['data:/v']") + volume, "more than 32 MiB of text")
        let configs = "configs: {\(Self.each(700, "c#: {file: c}"))}"
        expectRefusal(configs, "more than 64 MiB together", files: ["/p/c": Self.long])
    }

    @Test func `a long cycle is shortened`() {
        let text =
            "services:\n" + (0..<20).map { "  s\($0): {image: x, depends_on: {s\(($0 + 1) % 20): {}}}\n" }.joined()
        #expect(errors(text).contains { $0.hasSuffix("s10 -> s11 -> 8 more -> s0") })
    }

    @Test func `a large project that shares much is read`() throws {
        let base = "  base: {image: x, environment: {\(Self.each(100, "K#: value"))}, env_file: e}"
        let files = ["/p/e": Self.each(100, "F#=value", separator: "\n")]
        let specs = try translated(Self.services(100, "extends: base, environment: {OWN: s#}") + base, files)
        #expect(specs.services.dropFirst().allSatisfy { $0.spec.taskTemplate.containerSpec?.env?.count == 201 })
    }
}
