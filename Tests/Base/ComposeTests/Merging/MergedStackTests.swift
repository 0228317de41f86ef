import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// A stack is judged after its files are merged, and files amend what they include.
@Suite struct MergedStackTests {
    private func merged(_ texts: String..., files: [String: String] = [:]) throws(StackFileErrors) -> Project {
        var all = files
        for (index, text) in texts.enumerated() { all["/p/\(index).yml"] = text }
        return try StackLoader.load(
            texts.indices.map { "\($0).yml" }, StackOptions(workingDirectory: "/p"), from: FilesInMemory(all))
    }

    private func service(_ base: String, _ over: String) throws -> Value {
        let project = try merged("services: {a: {image: x, \(base)}}", "services: {a: {\(over)}}")
        return try #require(project.document["services"]?["a"])
    }

    @Test func `a file amends, resets and extends what it includes`() throws {
        let files = [
            "/p/db/db.yml": "services: {db: {image: pg, user: u, ports: ['1:1'], env_file: a.env}, spare: {image: x}}",
            "/p/db/a.env": "A=included\nB=included", "/p/a.env": "A=main",
        ]
        let main = """
            include: [db/db.yml]
            services:
              db: {user: !reset null, ports: !override ['2:2'], env_file: a.env}
              copy: {extends: db}
              spare: !reset null
            """
        let services = try #require(try merged(main, files: files).document["services"]?.entries)
        #expect(services.map(\.key) == ["db", "copy"])
        for service in services.map(\.value) {
            #expect(service["image"]?.string == "pg" && service["user"] == nil)
            #expect(service["ports"]?.list?.map { $0["target"]?.integer } == [2])
            #expect(service["environment"]?.entries?.map(\.value.string) == ["main", "included"])
        }
    }

    @Test func `of two includes the earlier wins, with a warning unless they agree`() throws {
        let files = ["/p/a.yml": "services: {s: {image: a}}", "/p/b.yml": "services: {s: {image: b, user: b}}"]
        let project = try merged("include: [a.yml, b.yml]", files: files)
        #expect(["image", "user"].map { project.document["services"]?["s"]?[$0]?.string } == ["a", "b"])
        #expect(project.warnings.map(\.path) == ["services.s"])
        #expect(try merged("include: [a.yml, a.yml]", files: files).warnings == [])
    }

    @Test func `two included projects extend one file, each with its own variables`() throws {
        var files = ["/p/base.yml": "services: {base: {image: $IMAGE}}"]
        for name in ["a", "b"] {
            files["/p/\(name)/c.yml"] = "services: {\(name): {extends: {file: ../base.yml, service: base}}}"
            files["/p/\(name)/.env"] = "IMAGE=\(name)"
        }
        let project = try merged("include: [a/c.yml, b/c.yml]", files: files)
        #expect(project.document["services"]?.entries?.map { $0.value["image"]?.string } == ["a", "b"])
    }

    @Test(arguments: [
        ("'8080:3000'", "'8080:80'", [80]), ("'8080:3000'", "'127.0.0.1:8080:80'", [80]),
        ("'127.0.0.1:8080:3000'", "'8080:80'", [80]), ("'8080:3000'", "'8080:80/udp'", [3000, 80]),
        ("'80:80'", "{target: 80, published: 80, mode: host}", [80]), ("'3000'", "'80'", [3000, 80]),
        ("'127.0.0.1:80:80'", "'10.0.0.1:80:80'", [80, 80]),
    ])
    func `a later file sends a published port to another target`(base: String, over: String, targets: [Int]) throws {
        let ports = try service("ports: [\(base)]", "ports: [\(over)]")["ports"]?.list
        #expect((ports ?? []).map { Int($0["target"]?.integer ?? 0) } == targets)
    }

    @Test func `a later file completes or replaces what could not stand alone`() throws {
        let limit = try service("ulimits: {nofile: {soft: 1, hard: 3}}", "ulimits: {nofile: {soft: 2}}")["ulimits"]
        #expect(limit?["nofile"]?.entries?.map(\.value.integer) == [2, 3])
        #expect(try service("ports: [{target: 1, published: 1-2}]", "ports: !reset []")["ports"] == nil)
        for text in ["", "# All is commented out.", "services:\n  a:\n"] {
            #expect(try merged("services: {a: {image: x}}", text).document["services"]?["a"]?["image"] != nil)
        }
        #expect(errors("services: {a: {image: x, ulimits: {nofile: {soft: 1}}}}").count == 1)
        #expect(throws: StackFileErrors.self) { try merged("services: {a: {image: x}}", "services: {b: }") }
        #expect(throws: StackFileErrors.self) { try merged("", "services: {a: {image: x}}") }
    }

    @Test func `a key that a later file removes gets no warning`() throws {
        let base = "x-app: &app {build: ., pid: host}\nservices: {a: {<<: *app, image: x}}"
        #expect(try merged(base, "services: {a: {build: !reset null}}").warnings.map(\.path) == ["services.a.pid"])
    }

    @Test func `single items are reset, and a null takes a command back`() throws {
        let service = try service(
            "command: a, extra_hosts: {a: 10.0.0.1, b: 10.0.0.2}, logging: {options: {a: b, c: d}}",
            "command: null, extra_hosts: {a: !reset null}, logging: {options: {a: !reset }}")
        #expect(service["command"] == nil && service["extra_hosts"]?.list?.map(\.string) == ["b:10.0.0.2"])
        #expect(service["logging"]?["options"]?.entries?.map(\.key) == ["c"])
    }

    @Test func `a tag before a closing brace is refused as in Compose, with the remedy`() {
        #expect(errors("services: {a: {image: x, user: !reset}}").first?.hasSuffix("as in !reset null") == true)
    }

    @Test func `a later file replaces the subnet of a network`() throws {
        func text(_ subnet: String) -> String { "networks: {n: {ipam: {config: [{subnet: \(subnet)}]}}}" }
        let pools = try merged(text("10.1.0.0/24"), text("10.2.0.0/24")).document["networks"]?["n"]?["ipam"]?["config"]
        #expect(pools?.list?.map { $0["subnet"]?.string } == ["10.2.0.0/24"])
    }
}
