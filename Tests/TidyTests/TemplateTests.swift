import FoundationEssentials
import Testing

@Suite struct TemplateTests {
    @Test func `swarmctl embeds every file of each template's folder, and each stack file names the schema`() throws {
        let source = try String(contentsOfFile: TidyTests.root + "/Sources/Client/CTemplates/files.c", encoding: .utf8)
        let listed: [String] = source.split(separator: "\n").filter { $0.hasPrefix("BEGIN(") }
            .map { String($0.dropFirst(7).dropLast(2)) }
        var found: [String] = []
        for folder in Set(listed.map { $0.prefix { $0 != "/" } }) {
            let paths = try FileManager.default.subpathsOfDirectory(atPath: "\(TidyTests.root)/Compose/\(folder)")
            found += paths.filter { path in !paths.contains { $0.hasPrefix(path + "/") } }.map { "\(folder)/\($0)" }
        }
        #expect(found.sorted() == listed.sorted() && listed.contains("hello/stack.yml"))
        for path in listed where path.hasSuffix("/stack.yml") {
            let text = try String(contentsOfFile: "\(TidyTests.root)/Compose/\(path)", encoding: .utf8)
            #expect(text.hasPrefix("# yaml-language-server: $schema=./stack.schema.json\n"), "\(path)")
        }
    }
}
