import Foundation
import SwarmCore
import SwarmModel
import Testing

@testable import Compose

/// The helper `load` also gives the validator every file that the other suites load.
@Suite(.enabled(if: SchemaValidator.isInstalled, SchemaValidator.reason)) struct SchemaTests {
    private static let root: String = Fixtures.folder + "/../../.."

    private func paths(in folder: String, endingIn suffixes: String...) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: "\(Self.root)/\(folder)")
            .filter { path in suffixes.contains { path.hasSuffix($0) } }.map { "\(Self.root)/\(folder)/\($0)" }
    }

    private func document(at path: String) throws -> Value? {
        try SchemaValidator.document(Array(try Data(contentsOf: URL(fileURLWithPath: path))))
    }

    private func problems(service: String) throws -> [String] {
        try SchemaValidator.problems("services: {a: {\(service)}}")
    }

    @Test(arguments: ["Compose", "Scripts", "Tests/ClusterTests", "Tests/Base/ComposeTests/Deployed"])
    func `the repository's stack files are accepted`(folder: String) throws {
        var count: Int = 0
        for path in try paths(in: folder, endingIn: ".yml", ".yaml") {
            guard let document = try? document(at: path), document["services"]?.entries != nil else { continue }
            #expect(try SchemaValidator.problems(in: document) == [], "\(path)")
            count += 1
        }
        #expect(count > 0)
    }

    @Test func `the valid projects of the corpus are accepted`() throws {
        var count: Int = 0
        for project in Fixtures.projects {
            let loaded = try? StackLoader.load(project.files, Fixtures.options(.specification), from: FilesOnDisk())
            guard let loaded else { continue }
            for name in project.files {
                let document: Value = try #require(try document(at: "\(Fixtures.corpus)/\(name)"))
                let problems: [String] = try SchemaValidator.problems(in: document)
                #expect(problems.isEmpty || !loaded.isDeployable(from: FilesOnDisk()), "\(name): \(problems)")
                count += problems.isEmpty ? 1 : 0
            }
        }
        #expect(count > 150)
    }

    @Test func `the manual's stack files and parts of services are accepted`() throws {
        var count: Int = 0
        for path in try paths(in: "Sources/Documentation", endingIn: ".md") {
            for block in try String(contentsOfFile: path, encoding: .utf8).components(separatedBy: "```yaml\n")[1...] {
                let text: String = block.components(separatedBy: "```")[0]
                guard var file = try? SchemaValidator.document(Array(text.utf8)) else { continue }
                if file["deploy"]?["labels"] != nil || file[OptionExtension.key] != nil {
                    let service: Value = file
                    file = try #require(try SchemaValidator.document(Array("services: {}".utf8)))
                    file["services"]?["a"] = service
                }
                guard file["services"]?.entries != nil else { continue }
                #expect(try SchemaValidator.problems(in: file) == [], "\(path): \(text)")
                count += 1
            }
        }
        #expect(count > 5)
    }

    @Test func `every key takes its value and null, and rejects a wrong shape`() throws {
        for row in KeyTable.rows {
            func problems(_ value: String) throws -> [String] {
                try SchemaValidator.problems(KeyTests.file(row.path, value))
            }
            #expect(try problems(row.taken) + problems("null") == [], "\(row.path)")
            if row.refused != "strict" { #expect(try problems(row.refused) != [], "\(row.path)") }
            if !"[{".contains(row.taken.prefix(1)) {
                #expect(try problems("'${V}'") + problems("$V") + problems("'1${V:-0}'") == [], "\(row.path)")
            }
        }
    }

    @Test func `every option takes a variable, and is rejected with a typo or as a mapping`() throws {
        for row in ServiceOptionTable.rows {
            func spellings(_ key: String, _ value: String) -> [String] {
                let nested: String = key.split(separator: ".").reversed().reduce(value) { "{\($1): \($0)}" }
                return [
                    "deploy: {labels: {com.swarmd.\(key): \(value)}}", "x-swarmd: {\(key): \(value)}",
                    "x-swarmd: \(nested)",
                ]
            }
            for service in spellings(row.key, "'${V}'") { #expect(try problems(service: service) == []) }
            for service in spellings(row.key + "x", "'${V}'") + spellings(row.key, "{a: b}") {
                #expect(try problems(service: service) != [], "\(service)")
            }
        }
    }

    @Test(arguments: [
        "ports: ['${P}:80', $P, 80, {target: '${T}', published: '${P:-80}', protocol: '${Q}', mode: HOST}]",
        "environment: {A: 1, B: true, C: 1.5, D: , E: ''}, labels: {a: 1, b: false}",
        "deploy: {labels: {traefik.enable: true, port: 80, com.swarmd.rebalance: true, com.swarmd.ready.tcp: 80}}",
        "deploy: {labels: [a=b, com.swarmd.ready.tcp=80, 'com.swarmd.${KEY}=1']}",
        "x-a: 1, deploy: {x-b: [], resources: {limits: {x-c: {}}}}, ports: [{target: 1, x-d: 1}]",
        "x-swarmd: {allow: {from: [web, api]}, drain.timeout: 0, update.deadline: off, rebalance: 1, mesh: }",
        "x-swarmd: {mesh: {port: $P, allow: [a, {from: b, paths: /c}], routes: [{service: b, to: {c: $W}}]}}",
        "x-swarmd: {sidecar: {of: b, order: first}}", "ports: !reset [], image: !reset null, dns: !override [a]",
        "restart: 'on-failure:3', read_only: Yes, stop_grace_period: 1d2h",
    ])
    func `an unusual but valid service is accepted`(service: String) throws {
        #expect(try problems(service: service) == [])
    }

    @Test func `anchors and merge keys are accepted, and a typo that they bring is rejected`() throws {
        let text: String = "x-base: &base {image: x, deploy: {replicas: 2}}\nservices: {a: {<<: *base}, b: *base}"
        #expect(try SchemaValidator.problems(text) == [])
        #expect(try SchemaValidator.problems(text.replacing("replicas", with: "replica")).count == 2)
    }

    @Test(arguments: [
        "imge: x", "deploy: {replica: 2}", "deploy: {mode: globl}", "deploy: {x-swarmd: {rebalance: true}}",
        "deploy: {labels: [com.swarmd.redy.tcp=80]}", "deploy: {labels: [com.swarmd.ready.tcpx=$P]}",
        "deploy: {labels: {com.swarmd.lb.policy: random}}", "deploy: {labels: {com.swarmd.allow.from: [a]}}",
        "deploy: {labels: {com.swarmd.drain.timeout: 30}}", "deploy: {labels: {com.swarmd.rebalance: maybe}}",
        "x-swarmd: {redy: {tcp: 80}}", "x-swarmd: {ready.tcp: [80]}", "x-swarmd: [a]", "x-swarmd: {mesh.port: 80}",
        "x-swarmd: {mesh: {prot: 80}}", "x-swarmd: {mesh: {routes: [{path: /a}]}}", "ports: 80:80", "ports: $P",
        "ports: [{target: 80, publish: 80}]", "volumes: [{source: a, target: /a}]", "healthcheck: {interval: 30}",
        "environment: {A: [b]}", "restart: allways",
    ])
    func `a typo or a wrong shape is rejected`(service: String) throws {
        #expect(try problems(service: service) != [])
    }
}

@Suite struct SchemaDescriptionTests {
    private let schema: JSONValue = StackSchema.document

    /// Every key below the node, with its description.
    private func keys(in node: JSONValue, _ path: String = "") -> [(path: String, description: String?)] {
        node.members.flatMap { member -> [(path: String, description: String?)] in
            guard member.key == "properties" else {
                return ([member.value] + member.value.elements).flatMap { keys(in: $0, path) }
            }
            return member.value.members.flatMap { property in
                let name: Substring? = property.value["$ref"]?.text?.split(separator: "/").last
                let definition: JSONValue? = name.flatMap { schema["definitions"]?[String($0)] }
                let description: String? = (property.value["description"] ?? definition?["description"])?.text
                let inner: String = "\(path).\(property.key)"
                return [(inner, description)] + keys(in: property.value, inner)
            }
        }
    }

    @Test func `every key has a description, and every description a key`() {
        let all = keys(in: schema)
        #expect(all.count > 500 && all.filter { $0.description == nil }.map(\.path) == [])
        #expect(Set(KeyDescriptions.all.values).subtracting(all.compactMap(\.description)) == [])
    }

    @Test func `a key is described as ignored if it never has an effect, and only if it is warned of`() throws {
        let described = Dictionary(keys(in: schema).map { ($0.path, $0.description ?? "") }) { first, _ in first }
        for row in KeyTable.rows where !row.path.contains("build") && !row.path.hasSuffix("external.name") {
            // Leaves out the table's names of objects and items.
            let path: String = row.path.split(separator: ".").filter { $0.count > 1 && $0 != "nofile" }
                .reduce("") { "\($0).\($1)" }
            let isIgnored: Bool = try #require(described[path]).hasPrefix(KeyDescriptions.ignoredPrefix)
            #expect(isIgnored || !row.isWarned, "\(path)")
            guard isIgnored else { continue }
            let value: String = row.path.hasSuffix("isolation") ? "hyperv" : row.taken
            let (project, specs) = try KeyEffectTests.translate(KeyEffectTests.text(row.path, value))
            let warned: [String] = (project.warnings + specs.warnings).map(\.path)
            #expect(warned.contains { row.path == $0 || row.path.hasPrefix($0 + ".") }, "\(path)")
        }
    }

    @Test func `every key that the builder uses is offered`() {
        let paths: Set<String> = Set(keys(in: schema).map(\.path))
        #expect(StackBuild.supported.filter { !paths.contains(".services.build." + $0) } == [])
    }
}

extension Project {
    /// Whether the steps after the loader accept the project too.
    func isDeployable(from files: any StackFiles) -> Bool {
        guard let specs = try? specs(stack: "st", from: files) else { return false }
        return specs.services.allSatisfy { (try? OptionValidation.check($0.spec, stored: [])) != nil }
    }
}
