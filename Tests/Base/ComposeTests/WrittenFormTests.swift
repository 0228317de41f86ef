import SwarmModel
import Testing

@testable import Compose

/// Encodings and YAML forms that the Docker client or docker compose accept.
@Suite struct WrittenFormTests {
    private func service(_ lines: String) -> String {
        "services:\n  a:\n    image: x\n" + lines.split(separator: "\n").map { "    \($0)\n" }.joined()
    }

    private func rendered(_ bytes: [UInt8], _ dialect: Dialect) throws -> String {
        var files = FilesInMemory()
        files.files["/p/a.yml"] = bytes
        return try StackLoader.load(["a.yml"], StackOptions(dialect: dialect, workingDirectory: "/p"), from: files)
            .rendered
    }

    @Test(arguments: [Dialect.docker, .specification])
    func `encodings and line ends do not change the result`(dialect: Dialect) throws {
        let text = "# comment\n" + service("user: é😀\nhostname: |\n  one\n  two")
        let expected = try rendered(Array(text.utf8), dialect)
        let marked = "\u{feff}" + text.replacing("\n", with: "\r\n")
        var variants = [
            Array(marked.utf8), Array(("\u{feff}" + marked).utf8),
            marked.utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] },
            marked.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xff)] },
        ]
        variants += ["\r", "\u{85}", "\u{2028}", "\u{2029}\n"].map { Array(text.replacing("\n", with: $0).utf8) }
        for bytes in variants { #expect(try rendered(bytes, dialect) == expected) }
        #expect(throws: StackFileErrors.self) { try rendered([0xff, 0xfe, 0x00, 0xd8], dialect) }
    }

    @Test func `only comments may be in another encoding`() throws {
        func latin1(_ text: String) -> [UInt8] { text.unicodeScalars.map { UInt8($0.value) } }
        let expected = try rendered(latin1(service("user: u")), .specification)
        #expect(try rendered(latin1("# é\n" + service("user: u # é")), .specification) == expected)
        let error = #expect(throws: YAMLProblem.self) {
            try YAMLReader.read(latin1("# é\na: |\n  x\n  # é\n"), file: "f")
        }
        #expect(error?.position.line == 4 && error?.message.contains("save the file as UTF-8") == true)
    }

    @Test(arguments: [
        ("? dns\n: - a\n  - b", "dns: [a, b]"), ("? labels\n: a: b\n  c: d", "labels: {a: b, c: d}"),
        ("? <<\n: {user: u}", "user: u"), ("!!merge <<: {user: u}", "user: u"),
        ("user: \"u\"#comment", "user: u"), ("dns: [a]#comment", "dns: [a]"), ("user: |-#comment\n  u", "user: u"),
        ("user:\n|-\n  u", "user: u"), ("user: \"it\\'s\"", "user: it's"), ("dns: [a:, b]", "dns: ['a:', b]"),
        ("ports:\n- target: 80\n  published: ${PORT:-8080}", "ports: [{target: 80, published: 8080}]"),
        ("user: ${U:-{a}", "user: '{a'"), ("pid: $$V", "pid: ${U:-$}V"),
        ("deploy: {resources: {limits: {memory: '1e9'}}}", "deploy: {resources: {limits: {memory: '1000000000'}}}"),
    ])
    func `forms that Docker accepts`(written: String, plain: String) throws {
        for dialect in [Dialect.docker, .specification] {
            #expect(try load(service(written), dialect).rendered == load(service(plain), dialect).rendered)
        }
    }

    @Test(arguments: [
        ("ports: ['80:80', '80:80']\ncap_add: [A, A]", "ports: ['80:80']\ncap_add: [A]"),
        ("volumes: ['/a:/b', '/a:/b']", "volumes: ['/a:/b']"), ("environment: [A=1, A=2, A=1]", "environment: [A=1]"),
        ("<<: {user: u, tty: true}\n<<: {user: v}", "user: v\ntty: true"),
        ("ports: [{target: 80, published: '${U}'}]", "ports: [{target: 80}]"),
    ])
    func `forms that docker compose accepts are read with a warning`(written: String, plain: String) throws {
        let project = try load(service(written))
        #expect(try project.rendered == load(service(plain)).rendered)
        #expect(!project.warnings.isEmpty)
    }

    @Test(arguments: [
        ("environment: {A: 1.10}", "put it in quotes"), ("environment: {PIN: 0077}", "put it in quotes"),
        ("environment: {A: '${U:-$2y$05$salt/hash}'}", "docker stack deploy reads this value differently"),
        ("environment: {V: ''}", "takes the value from the shell"), ("command: 'echo a #b'", "is dropped"),
        ("volumes: [{type: tmpfs, target: /t, tmpfs: {mode: 1777}}]", "write 01777"),
        ("volumes: ['/a:/b:ro,z']", "the option z has no effect"), ("depends_on: [proxy]", "is not in this stack"),
        ("depends_on: [a]", "dependency cycle: a -> a"),
    ])
    func `a value that may not mean what it seems to gets a warning`(written: String, words: String) throws {
        let warnings = try load(service(written)).warnings.map(\.message)
        #expect(warnings.contains { $0.contains(words) }, "\(warnings)")
        #expect(!warnings.contains { $0.contains("0077") || $0.contains("/hash") })
    }

    @Test func `a syntax error points at a no-break space`() {
        #expect(errors("version:\u{a0}'3'\nservices: {}").joined().contains("line 1 has a no-break space"))
    }

    @Test func `a second document gets a warning unless it is empty`() throws {
        #expect(try load(service("") + "---\n# end\n...\n").warnings == [])
        #expect(try load(service("") + "---\nservices: {b: {image: y}}").warnings.map(\.position?.line) == [5])
    }

    @Test func `an interpolation error does not quote a password`() {
        let found = errors(service("environment: {PASSWORD: 'a${hush-hush'}"))
        #expect(found.count == 1 && !found.joined().contains("hush"))
    }

    @Test func `protocol and mode of a port may be in capitals`() throws {
        let spec = try specs(service("ports: [{target: 53, protocol: UDP, mode: HOST}]")).services[0].spec
        #expect(spec.endpointSpec?.ports == [PortConfig(proto: "udp", targetPort: 53, publishMode: "host")])
    }

    @Test func `rollback_config takes the action rollback, and is named in its own errors`() throws {
        let accepted = try specs(service("deploy: {rollback_config: {failure_action: rollback}}"))
        #expect(accepted.services[0].spec.rollbackConfig?.failureAction == "rollback")
        let error = #expect(throws: StackFileErrors.self) {
            try specs(service("deploy: {update_config: {delay: 1s}, rollback_config: {failure_action: weep}}"))
        }
        #expect(error?.diagnostics.map(\.path) == ["services.a.deploy.rollback_config.failure_action"])
    }

    // MARK: Limits

    @Test func `each collection counts once toward the depth, also behind an alias`() {
        func nested(_ depth: Int) -> String {
            (0..<depth).map { String(repeating: " ", count: $0) + "x-a:\n" }.joined()
        }
        #expect(errors(nested(StackLimits.depthMax)) == [])
        #expect(errors(nested(StackLimits.depthMax + 1)).joined().contains("nested more than 100 deep"))
        let (open, close) = (String(repeating: "[", count: 60), String(repeating: "]", count: 60))
        #expect(errors("x-a: &a \(open)\(close)\nx-b: \(open)*a\(close)").joined().contains("more than 100 deep"))
        #expect(errors("x-a:\n" + String(repeating: " &a\n", count: 10_000)).joined().hasPrefix("stack.yml:3:2: "))
    }

    @Test func `keys do not count as values`() throws {
        let text = "a: 1\nb: {c: 2}\n? d\n: [3]"
        #expect(try YAMLReader.parse(Array(text.utf8), file: "f", allowsRepeatedMerges: false).reader.valueCount == 6)
    }

    @Test func `a file that many services name counts once`() throws {
        let services = (0..<300).map { "  s\($0): {image: x, env_file: a.env}\n" }.joined()
        let large = "A=1\n#" + String(repeating: "x", count: 100_000)
        let project = try load("services:\n" + services, files: ["/p/a.env": large])
        #expect(project.document["services"]?["s299"]?["environment"]?["A"]?.string == "1")
        let huge = "A=" + String(repeating: "x", count: 300_000)
        #expect(errors("services:\n" + services, files: ["/p/a.env": huge]).joined().contains("bytes from files"))
    }
}
