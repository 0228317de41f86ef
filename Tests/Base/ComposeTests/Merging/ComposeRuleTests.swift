import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// What files get that are written for Compose, and `--env-file`.
@Suite struct ComposeRuleTests {
    private static let variables = ["/p/a.env": "A=\"one\" # note\nB=${A}s\nC=plain\n"]
    private static let literal = ["A=\"one\" # note", "B=${A}s", "C=plain"]

    private func environments(_ specs: StackSpecs) -> [[String]?] {
        specs.services.map { $0.spec.taskTemplate.containerSpec?.env }
    }

    @Test(arguments: [
        ("name: shop", true), ("version: '2.4'", true), ("  b: {build: .}", true),
        ("  b: {image: x, depends_on: {a: {}}}", true), ("  b: {image: x, environment: {A: true}}", true),
        ("", false), ("version: '3.8'", false), ("  b: {image: x, build: ., restart: always, volumes: [/a:/a]}", false),
    ])
    func `an env_file has Compose's grammar if Docker refuses the stack`(line: String, isRefused: Bool) throws {
        let project = try load("services:\n  a: {image: x, env_file: a.env}\n" + line, files: Self.variables)
        let found = project.document["services"]?["a"]?["environment"]?.entries?.map {
            "\($0.key)=\($0.value.string ?? "")"
        }
        #expect(found == (isRefused ? ["A=one", "B=ones", "C=plain"] : Self.literal))
        #expect(project.warnings.contains { $0.kind == .literalQuotes } != isRefused)
    }

    @Test func `an env_file that only Docker can read stays Docker's, but a missing variable is an error`() throws {
        let text = "name: shop\nservices: {a: {image: x, env_file: a.env}}"
        #expect(environments(try specs(text, files: ["/p/a.env": "A=\"open\n"])) == [["A=\"open"]])
        #expect(errors(text, files: ["/p/a.env": "A=${NONE:?}\n"]).count == 1)
    }

    @Test func `a deployed value keeps its quotes, also for a new service`() throws {
        let text = "services:\n  a: {image: x, env_file: a.env}\n"
        let deployed = try specs(text, files: Self.variables).services.map(\.spec)
        let project = try load(text + "  b: {extends: a, environment: {B: own}}", files: Self.variables)
        var next = try project.specs(stack: "st", from: FilesInMemory())
        #expect(project.composeRules.keepBehavior(of: next.services.map(\.spec), in: &next) == [])
        #expect(environments(next).first == ["A=one", "B=ones", "C=plain"])
        #expect(project.composeRules.keepBehavior(of: deployed, in: &next).count == 2)
        #expect(environments(next) == [Self.literal, [Self.literal[0], "B=own", "C=plain"]])
    }

    private func awaiting(_ keys: String) -> String {
        "services:\n  a: {image: x, \(keys)}\n"
            + "  b: {image: x, depends_on: {a: {condition: service_completed_successfully}}}"
    }

    @Test(arguments: [
        ("", "none"), ("restart: on-failure", "on-failure"), ("deploy: {restart_policy: {condition: any}}", "any"),
        ("deploy: {mode: replicated-job}", nil),
    ])
    func `a service whose end is awaited runs once, unless it says otherwise`(keys: String, condition: String?) throws {
        let services = try specs(awaiting(keys)).services
        #expect(services.map(\.spec.taskTemplate.restartPolicy?.condition) == [condition, nil])
    }

    @Test func `a deployed service keeps restarting when another begins to await it`() throws {
        let deployed = try specs("services: {a: {image: x}}").services.map(\.spec)
        let project = try load(awaiting(""))
        var next = try project.specs(stack: "st", from: FilesInMemory())
        #expect(project.composeRules.keepBehavior(of: next.services.map(\.spec), in: &next) == [])
        #expect(project.composeRules.keepBehavior(of: deployed, in: &next).count == 1)
        #expect(next.services[0].spec == deployed[0])
    }

    @Test(arguments: [Dialect.specification, .docker])
    func `named files of variables take the place of .env`(dialect: Dialect) throws {
        let files = FilesInMemory([
            "/p/app/stack.yml": "services: {a: {image: x, user: '${A}:${B}:${C}:${D}'}}", "/p/app/.env": "D=dot",
            "/p/1.env": "A=1\nC=file", "/p/2.env": "A=2\nB=$A", "/p/bad.env": "my hush hush",
        ])
        var options = StackOptions(dialect: dialect, workingDirectory: "/p", environment: ["C": "shell"])
        options.envFiles = ["1.env", "2.env"]
        let project = try StackLoader.load(["app/stack.yml"], options, from: files)
        #expect(project.document["services"]?["a"]?["user"]?.string == "2:2:shell:" && project.notices == [])
        #expect(project.privateFiles == ["/p/1.env", "/p/2.env", "/p/app/.env"])
        for (name, complaint) in [
            ("none.env", "open /p/none.env: no such file or directory"),
            ("bad.env", "/p/bad.env:1:1: NAME=VALUE is expected"),
        ] {
            options.envFiles = [name]
            let errors = #expect(throws: StackFileErrors.self) {
                try StackLoader.load(["app/stack.yml"], options, from: files)
            }
            #expect(errors?.description == complaint)
        }
    }
}
