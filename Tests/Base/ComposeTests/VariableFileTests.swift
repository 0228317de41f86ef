import Testing

@testable import Compose

/// `.env` and `env_file`.
@Suite struct VariableFileTests {
    private func environment(_ project: Project, of service: String = "a") -> [String] {
        (project.document["services"]?[service]?["environment"]?.entries ?? []).map {
            "\($0.key)=\($0.value.string ?? "")"
        }
    }

    @Test func `the variables that came from .env are named, without their values`() throws {
        let project = try load(
            """
            services: {a: {image: "x:${TAG:-1}", user: $V, environment: [BARE]}}
            secrets: {s: {environment: TOKEN}}
            """, files: ["/p/.env": "TAG=2\nV=overruled\nBARE=hush\nTOKEN=hush\nUNUSED=1\n"])
        #expect(project.notices.count == 1 && project.notices[0].hasPrefix("using BARE, TAG, TOKEN from /p/.env "))
        #expect(try load("services: {a: {image: x}}", files: ["/p/.env": "UNUSED=1"]).notices == [])
    }

    @Test func `an unset variable in .env gets a warning at its line`() throws {
        let project = try load("services: {a: {image: x, environment: [W]}}", files: ["/p/.env": "\nW=pa$word\n"])
        #expect(environment(project) == ["W=pa"])
        #expect(project.warnings.count == 1)
        #expect(project.warnings.first?.description.hasPrefix("/p/.env:2:1: the variable word is not set") == true)
    }

    @Test func `lines of .env that cannot be read are skipped with a warning`() throws {
        let script = "#!/bin/sh\nset -a\nA=1\nSITE=${1:-hush}\nQ=\"hush\nB=2\n"
        let project = try load("services: {a: {image: x, environment: [A, B]}}", files: ["/p/.env": script])
        #expect(environment(project) == ["A=1", "B=2"])
        #expect(project.warnings.map(\.position?.line) == [2, 4, 5])
        #expect(!project.warnings.contains { $0.description.contains("hush") })
        let long = try load("services: {}", files: ["/p/.env": String(repeating: "set -a\n", count: 50)])
        #expect(WarningSummary.lines(long.warnings).map { $0.hasSuffix(" and 37 more)") } == [true])
    }

    @Test(arguments: [
        ("A=#1", "#1"), ("A= # none", ""), ("A='it\\'s'", "it's"), ("A='C:\\dir\\'\nB='x'", "C:\\dir\\"),
        ("B[0]=1\nA=2", "2"), ("B=1\rA=2\r", "2"), ("\u{feff}A=\"1\"\r\n", "1"),
    ])
    func `values of the dotenv grammar`(text: String, value: String) {
        let reading = EnvironmentFile.dotenv(Array(text.utf8), variables: [:])
        #expect(reading.entries.first { $0.name == "A" }?.value == value)
        #expect(reading.problems.isEmpty && reading.warnings.isEmpty)
    }

    @Test func `UTF-16 is read, and invalid bytes spoil only their own value`() {
        let wide = "\u{feff}A=é\r\n".utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        #expect(EnvironmentFile.dotenv(wide, variables: [:]).entries.map(\.value) == ["é"])
        let latin = EnvironmentFile.dotenv("# é\nA=1\nB=é\n".unicodeScalars.map { UInt8($0.value) }, variables: [:])
        #expect(latin.entries.map(\.name) == ["A"] && latin.problems.map(\.line) == [3])
    }

    @Test func `a line that changes the grammar of an env_file is reported`() throws {
        let text = "services: {a: {image: x, env_file: a.env}}"
        let plain = try load(text, files: ["/p/a.env": "W=pa$word\n"])
        #expect(environment(plain) == ["W=pa$word"] && plain.warnings == [])
        for line in ["export B=1", "B = 1"] {
            let warnings = try load(text, files: ["/p/a.env": "W=pa$word\n\(line)\n"]).warnings.map(\.message)
            #expect(warnings.contains { $0.contains("refuses line 2 of /p/a.env") })
            #expect(warnings.contains { $0.contains("word is not set") })
        }
        let returns = try load(text, files: ["/p/a.env": "A=1\rB=2\r"])
        #expect(environment(returns) == ["A=1", "B=2"] && returns.warnings.count == 1)
        let latin1: [UInt8] = "# é\nW=pa$word\n".unicodeScalars.map { UInt8($0.value) }
        let file = VariableFile(latin1, path: "f", format: .raw, dialect: .specification, scope: .init(project: [:]))
        #expect(file.entries.map(\.value) == ["pa$word"] && file.diagnostics.isEmpty)
        let refused = errors(text, files: ["/p/a.env": "A=1\nmy hush hush\n"])
        #expect(refused == ["/p/a.env:2:1: NAME=VALUE is expected"])
    }

    @Test func `an included service reads its env_file with its own variables`() throws {
        let files = [
            "/p/sub/b.yml": "services: {b: {image: x, env_file: [{path: b.env}]}}", "/p/sub/.env": "OWN=1",
            "/p/sub/b.env": "A=${OWN:?}",
        ]
        let project = try load("include: [sub/b.yml]", files: files)
        #expect(environment(project, of: "b") == ["A=1"] && project.warnings == [])
        #expect(project.notices.first?.hasPrefix("using OWN from /p/sub/.env") == true)
    }
}
