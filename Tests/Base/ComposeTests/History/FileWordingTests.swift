import APITypes
import Foundation
import SwarmCore
import SwarmModel
import Testing

@testable import Compose

@Suite struct FileWordingTests {
    private static let keyWords: Set<Substring> = Set(KeyTable.rows.flatMap { $0.path.split(separator: ".") })

    private func plan(from old: StackSpecs, to new: StackSpecs) -> StackPlan {
        StackPlan(new, over: VersionTests.deployed(old)).withValues
    }

    private func plan(_ old: String, _ new: String) throws -> StackPlan {
        func file(_ keys: String) throws -> StackSpecs {
            let volumes: String = "volumes: {data: , outer: {name: st_data, external: true}}"
            return try specs("services: {a: {image: x, \(keys)}}\n\(volumes)\nsecrets: {s: {content: hush}}")
        }
        return plan(from: try file(old), to: try file(new))
    }

    private func encoded(_ plan: StackPlan) throws -> JSONValue {
        try JSONValue(parsing: Array(JSONEncoder().encode(plan)))
    }

    private func runs(of isPart: (Character) -> Bool, in text: String) -> [Substring] { text.split { !isPart($0) } }

    @Test(arguments: KeyTable.rows.map(\.path))
    func `no key shows a name of the API, or a number that the file does not have`(path: String) throws {
        let taken: String = try KeyEffectTests.values[path] ?? #require(KeyTable.rows.first { $0.path == path }).taken
        let text: String = KeyEffectTests.text(path, taken)
        let with: StackSpecs = try KeyEffectTests.translate(text).specs
        // A key that is required is compared with the smallest file.
        let without: StackSpecs =
            try (try? KeyEffectTests.translate(KeyEffectTests.text(path, "null")).specs)
            ?? specs("services: {a: {image: x}}")
        let surroundings: String = text + KeyEffectTests.files.values.joined(separator: " ")
        let names: Set<Substring> = Set(runs(of: { $0.isLetter || $0.isNumber || $0 == "_" }, in: surroundings))
        // Besides the file's own: the defaults of replicas, parallelism and a secret's owner and mode.
        let numbers: Set<Substring> = Set(runs(of: \.isNumber, in: surroundings) + ["0", "1", "0444"])
        for change in plan(from: without, to: with).changes + plan(from: with, to: without).changes {
            #expect(change.fields.isEmpty || change.fields.contains { $0.key != nil }, "\(change.fields)")
            for field in change.fields {
                guard let key = field.key, key != "content" else { continue }
                if let option = key.split(separator: "x-swarmd.").first, key.hasPrefix("x-swarmd.") {
                    #expect(ServiceOptionTable.row(label: ServiceOptionTable.prefix + option) != nil, "\(key)")
                } else {
                    let parts: [Substring] = key.split { ".[]/".contains($0) }
                    let isKnown: Bool = parts.allSatisfy {
                        Self.keyWords.contains($0) || $0.hasPrefix("st_")
                            || $0.split(separator: "-").allSatisfy(names.contains)
                    }
                    #expect(isKnown && Self.keyWords.contains(parts[0]), "\(key)")
                }
                for value in [field.oldValue, field.newValue].compactMap(\.self) {
                    #expect(runs(of: \.isNumber, in: value).allSatisfy(numbers.contains), "\(key): \(value)")
                    // The API's names are capitalized words.
                    let words: [Substring] = runs(of: \.isLetter, in: value)
                    #expect(
                        !words.contains { $0.first?.isUppercase == true && $0.contains(where: \.isLowercase) },
                        "\(value)")
                }
            }
        }
    }

    private static let edits: [(old: String, new: String, lines: [String])] = [
        ("secrets: [s]", "secrets: [{source: s, mode: 0400}]", ["secrets.s.mode: 0444 -> 0400"]),
        ("", "secrets: [{source: s, uid: '7'}]", ["secrets.s: (none) -> st_s", "secrets.s.uid: (none) -> 7"]),
        ("stop_grace_period: 30s", "stop_grace_period: 90s", ["stop_grace_period: 30s -> 1m30s"]),
        ("mem_limit: 256m", "mem_limit: 1.5g", ["deploy.resources.limits.memory: 256M -> 1536M"]),
        ("cpus: 0.25", "cpus: 2", ["deploy.resources.limits.cpus: 0.25 -> 2"]),
        ("ports: ['8080:80', '1:1']", "ports: ['8081:80/udp', '1:1']", ["ports: 8080:80 -> 8081:80/udp"]),
        ("ports: ['1:2']", "ports: [{published: 1, target: 2, mode: host}]", ["ports: 1:2 -> 1:2 (mode: host)"]),
        ("", "volumes: ['data:/d']", ["volumes: (none) -> st_data:/d"]),
        ("volumes: ['data:/d']", "volumes: ['data:/d:ro']", ["volumes: st_data:/d -> st_data:/d:ro"]),
        ("volumes: ['data:/d']", "volumes: ['outer:/d']", ["volumes[/d].external: false -> true"]),
        ("tmpfs: '/t:size=1m'", "tmpfs: '/t:size=2m'", ["volumes[/t].tmpfs.size: 1M -> 2M"]),
        ("", "extra_hosts: ['h:10.0.0.1']", ["extra_hosts: (none) -> [h:10.0.0.1]"]),
        ("command: a", "entrypoint: b", ["command: [a] -> (none)", "entrypoint: (none) -> [b]"]),
        ("ulimits: {core: 0}", "ulimits: {core: {soft: 1, hard: 2}}", ["ulimits.core: 0 -> {soft: 1, hard: 2}"]),
        ("labels: {a.Mode: 8}", "labels: {a.Mode: 9}", ["labels.a.Mode: 8 -> 9"]),
        ("", "x-swarmd: {drain.timeout: 5s}", ["x-swarmd.drain.timeout: (none) -> 5s"]),
        (
            "scale: 2", "deploy: {mode: replicated-job, replicas: 3}",
            ["deploy.mode: replicated -> replicated-job", "deploy.replicas: 2 -> 3"]
        ),
    ]

    @Test(arguments: edits.indices)
    func `an edit is shown as the file has it`(index: Int) throws {
        let edit: (old: String, new: String, lines: [String]) = Self.edits[index]
        #expect(try plan(edit.old, edit.new).changes.flatMap(\.fields).compactMap(\.line) == edit.lines)
    }

    @Test func `the JSON form keeps the names and numbers of the API beside the words`() throws {
        let json: JSONValue = try encoded(plan("secrets: [s]", "secrets: [{source: s, mode: 0400}]"))
        let expected: JSONValue = [
            "Path": "TaskTemplate.ContainerSpec.Secrets[s].File.Mode", "Old": "292", "New": "256",
            "Key": "secrets.s.mode", "OldValue": "0444", "NewValue": "0400",
        ]
        #expect(json["Changes"]?.elements.first?["Fields"]?.elements.map(\.sortedByKey) == [expected.sortedByKey])
    }

    private func shown(_ old: String, _ new: String, hiding source: StoredSource) throws -> [String] {
        let json: JSONValue = StoredValues([source]).hidden(in: try encoded(plan(old, new)))
        let fields: [JSONValue] = json["Changes"]?.elements.flatMap { $0["Fields"]?.elements ?? [] } ?? []
        return fields.flatMap { field in ["Old", "New", "OldValue", "NewValue"].compactMap { field[$0]?.text } }
    }

    @Test(arguments: [
        ("hunter2", "environment: {U: 'db://me:hunter2@h'}", "environment: {U: other}"),
        ("hunter2", "hostname: before", "hostname: xhunter2x"),
        ("run 'a b'", "command: x", "command: run 'a b'"),
        ("1.5g", "mem_limit: 1g", "mem_limit: 1.5g"),
        ("90s", "stop_grace_period: 1s", "stop_grace_period: 90s"),
        ("net_admin", "cap_add: [chown]", "cap_add: [net_admin]"),
        ("7", "scale: 7", "scale: 8"),
        ("!?", "environment: {U: '!?'}", "environment: {U: b}"),
    ])
    func `a stored value hides both sides of its field`(value: String, old: String, new: String) throws {
        var source: StoredSource = StoredSource()
        source.variables = ["V": value]
        #expect(try shown(old, new, hiding: source) == Array(repeating: Redaction.placeholder, count: 4))
    }

    @Test func `the variables of a hidden file are hidden, and other values stay`() throws {
        var source: StoredSource = StoredSource()
        source.variables = ["EMPTY": "", "SHORT": "1"]
        (source.files, source.hiddenFiles) = ([".env": Base64.string(Array("export P='hunter2'\n".utf8))], [".env"])
        let texts: [String] = try shown("scale: 10, user: me", "scale: 12, user: hunter2", hiding: source)
        #expect(texts == ["10", "12", "10", "12"] + Array(repeating: Redaction.placeholder, count: 4))
    }
}
