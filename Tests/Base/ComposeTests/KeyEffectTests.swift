import SwarmModel
import Testing

@testable import Compose

/// Every key of `KeyTable` changes what is deployed or gets a warning.
@Suite struct KeyEffectTests {
    private struct Deployed: Equatable {
        var name: String?
        var networks: [NetworkSpec]
        var secrets: [SecretSpec]
        var configs: [ConfigSpec]
        var services: [StackService]
    }

    /// Where the table's value is the default.
    static let values = [
        "services.a.profiles": "[p]", "services.a.deploy.update_config.parallelism": "2",
        "services.a.deploy.rollback_config.parallelism": "2", "networks.n.driver": "bridge",
        "include.0.project_directory": "sub",
    ]

    /// Replacements that give the keys with a prefix the surroundings in which they matter.
    private static let surroundings: [(prefix: String, old: String, new: String)] = [
        ("services.a.volumes.0.bind", "type: volume", "type: bind, source: /s"),
        ("services.a.volumes.0.tmpfs", "type: volume", "type: tmpfs"),
        ("services.a.volumes.0.volume", "type: volume", "type: volume, source: v"),
        ("services.a.env_file.0.required", "a.env", "missing.env"),
        ("services.a.extends", "b: {image: y}", "b: {image: y, user: u}"),
        ("networks.n.ipam.config.0.gateway", "[{", "[{subnet: 10.1.0.0/16, "),
        ("networks.n.ipam.config.0.ip_range", "[{", "[{subnet: 10.1.0.0/16, "),
        ("networks", "a: {image: x}", "a: {image: x, networks: [n]}"),
        ("volumes", "a: {image: x}", "a: {image: x, volumes: [{type: volume, source: v, target: /v}]}"),
    ]

    static let files = [
        "/p/a.env": "A='1'\n", "/p/f": "content",
        "/p/b.yml": "services: {b: {image: y, hostname: 'h${A:-}', volumes: ['./d:/d']}}\n",
    ]

    static func text(_ path: String, _ value: String) -> String {
        surroundings.filter { path.hasPrefix($0.prefix) }.reduce(KeyTests.file(path, value)) {
            $0.replacing($1.old, with: $1.new)
        }
    }

    static func translate(_ text: String) throws -> (project: Project, specs: StackSpecs) {
        let project = try load(text, files: files)
        return (project, try project.specs(stack: "st", from: FilesInMemory(files)))
    }

    private func deploy(_ path: String, _ value: String) throws -> (deployed: Deployed, warned: [String]) {
        let (project, specs) = try Self.translate(Self.text(path, value))
        let deployed = Deployed(
            name: project.name, networks: specs.networks, secrets: specs.secrets, configs: specs.configs,
            services: specs.services)
        return (deployed, (project.warnings + specs.warnings).map(\.path))
    }

    // The specification defines `version` as informative only.
    @Test(arguments: KeyTable.rows.map(\.path).filter { $0 != "version" })
    func `a key takes effect or gets a warning`(path: String) throws {
        let row = try #require(KeyTable.rows.first { $0.path == path })
        let with = try deploy(path, Self.values[path] ?? row.taken)
        let isWarned = with.warned.contains { path == $0 || path.hasPrefix($0 + ".") }
        #expect(isWarned || with.deployed != (try? deploy(path, "null"))?.deployed)
    }

    /// These reach the service's or network's specification, where no node acts on them.
    @Test(arguments: [
        ("services.a.credential_spec", "{file: f}"), ("services.a.isolation", "hyperv"),
        ("services.a.entrypoint", "[]"), ("services.a.platform", "linux/arm/v7"),
        ("services.a.healthcheck.test", "[curl, localhost]"), ("services.a.networks.n.driver_opts", "{o: p}"),
        ("services.a.deploy.rollback_config.failure_action", "rollback"), ("services.a.security_opt", "[o]"),
        ("services.a.volumes.0.consistency", "cached"), ("services.a.volumes.0.type", "image"),
        ("networks.n.driver_opts.o", "p"), ("networks.n.ipam.options", "{o: p}"),
        ("networks.n.ipam.config.0.aux_addresses", "{h: 10.1.0.2}"), ("volumes.v.x-cluster-spec", "{group: g}"),
        ("secrets.s.driver_opts", "{o: p}"), ("configs.c.template_driver", "jinja"),
    ])
    func `a value that no node acts on gets a warning`(path: String, value: String) throws {
        #expect(try deploy(path, value).warned.contains(path))
    }

    @Test func `a network or volume that no service uses gets a warning`() throws {
        let text = "services: {a: {image: x}}\nnetworks: {default: , n: , e: {external: true}}\nvolumes: {v: }"
        #expect(try specs(text).warnings.map(\.path) == ["networks.n", "volumes.v"])
    }
}
