import Compose
import SwarmCore
import SwarmModel
import Testing

@Suite struct UploadTests {
    private static let web = "services:\n  web:\n    image: busybox\n"

    private func read(
        _ text: String, _ others: [String: String] = [:], variables: [String: String] = [:]
    ) throws -> (Project, UploadedFiles) {
        let files = UploadedFiles(others.merging(["stack.yml": text]) { $1 }.mapValues { Array($0.utf8) })
        let options = UploadedFiles.options(stack: "shop", variables: variables)
        let names = ["stack.yml", UploadUse.overrideFile(in: files)].compactMap(\.self)
        return (try StackLoader.read(names, options, from: files), files)
    }

    @Test(arguments: [
        ("    env_file: stack.env", "file stack.env"), ("    env_file: /etc/hostname", "file /etc/hostname"),
        ("    label_file: ~/labels", "file ~/labels"), ("    extends: {file: ../a.yml, service: a}", "file /a.yml"),
        ("include: [other.yml]", "file other.yml"), ("secrets: {key: {file: ./key}}", "file key"),
        ("configs: {key: {file: conf/key}}", "file conf/key"),
        ("    volumes: [~/data:/data]", "folder"),
    ])
    func `a key that needs a local file says so at its line`(line: String, need: String) throws {
        let (project, files) = try read(Self.web + line)
        let errors = #expect(throws: StackFileErrors.self) { try project.specs(stack: "shop", from: files) }
        let first = try #require(errors?.diagnostics.first)
        #expect(first.position?.line == 4 && first.message.contains("local " + need), "\(first)")
    }

    @Test func `variables are listed although a required one is missing`() throws {
        let text = "    environment: [A=$A, 'B=${B:-two}', 'C=${C:?why}', D, E=$$E]\nsecrets: {key: {environment: F}}"
        let asked = try read(Self.web + text).0.askedVariables
        #expect(asked.keys.sorted() == ["A", "B", "C", "D", "F"])
        #expect(asked.compactMapValues(\.defaultValue) == ["B": "two"])
        #expect(asked.compactMapValues(\.requirement) == ["C": "why", "F": ""])
    }

    @Test func `secrets and variables in files are told from configs`() throws {
        let text = "secrets: {a: {file: ./keys/../keys/a}}\nconfigs: {b: {file: b}}"
        let (project, files) = try read(
            Self.web + text, ["keys/a": "1", "b": "2", ".env": "A=1", ".env.live": "", "db.env": ""])
        #expect(files.secretFiles(of: project) == [".env", ".env.live", "db.env", "keys/a"])
    }

    @Test func `files and variables without an effect are named`() throws {
        let text =
            "    env_file: [{path: settings}]\n    command: $A\ninclude: [more.yml]\nconfigs: {page: {file: page}}"
        let variables = ["A": "1", "B": "2", "C": "3", "D": "4", "LEVEL": "debug"]
        let (project, files) = try read(
            Self.web + text,
            [
                "settings": "X=$B\nC\nLEVEL=info", ".env": "Y=$D", "more.yml": "secrets: {key: {file: key}}",
                "key": "1", "page": "2", "notes": "3", "live.override.yaml": "",
            ], variables: variables)
        let use = UploadUse(of: files, by: project)
        let warnings = use.warnings(variables: Set(variables.keys))
        #expect(
            warnings.map { $0.prefix { $0 != ":" } } == [
                "the variable LEVEL is not used", "the file live.override.yaml is not merged",
                "the file notes is not used",
            ])
        #expect(use.plainFiles == ["stack.yml", "more.yml", "page"])
        #expect(use.secretFiles == [".env", "settings", "key"])
    }

    @Test func `one override file is merged over a stack file that is incomplete without it`() throws {
        let (project, files) = try read(
            "services: {web: {networks: [front]}}",
            ["compose.override.yaml": Self.web + "networks: {front: }", "docker-compose.override.yml": "wrong"])
        #expect(try project.specs(stack: "shop", from: files).services.count == 1)
        let warnings = UploadUse(of: files, by: project).warnings(variables: [])
        #expect(warnings.map { $0.prefix { $0 != ":" } } == ["the file docker-compose.override.yml is not merged"])
    }

    @Test func `a build uses its context and its arguments, but no override file`() throws {
        var (project, files) = try read(
            Self.web + "    build: {context: ., args: [TAG]}",
            ["Dockerfile": "", "src/a": "", "db.env": "", "src/compose.override.yml": ""])
        var use = UploadUse(of: files, by: project)
        use.add(project.takeBuilds(stack: "shop", from: files).builds)
        let warnings = use.warnings(variables: ["TAG"])
        #expect(warnings.count == 1 && warnings[0].hasPrefix("the file src/compose.override.yml is not merged"))
        #expect(use.plainFiles == ["stack.yml", "Dockerfile"])
    }

    @Test func `pruning spares stored sources, and external objects that have the stack's label`() throws {
        let text = "    secrets: [shop_key]\n    networks: [shop_net]\nsecrets: {shop_key: {external: true}}\n"
        let (project, files) = try read(Self.web + text + "networks: {shop_net: {external: true}}")
        let labels = [StackLabel.namespace: "shop"]
        var secrets = ["shop_key", "shop_old", "shop_source-1"].map {
            Secret(id: $0, spec: SecretSpec(name: $0, labels: labels))
        }
        secrets[2].spec.labels?[StackLabel.source] = "true"
        let state = StackState(
            networks: [Network(id: "n", spec: NetworkSpec(name: "shop_net", labels: labels))], secrets: secrets)
        let plan = StackPlan(try project.specs(stack: "shop", from: files), over: state, prune: .everything)
        #expect(plan.changes.filter { $0.kind != .service }.map(\.name) == ["shop_old"])
    }
}
