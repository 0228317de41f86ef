import SwarmModel
import Testing

@testable import Compose

@Suite struct WarningTests {
    /// What a deployment prints.
    private func lines(_ text: String, environment: [String: String] = [:], stack: String? = "st") throws -> [String] {
        var options: StackOptions = StackOptions(workingDirectory: "/p", environment: environment)
        options.stack = stack
        let files: FilesInMemory = FilesInMemory(["/p/s.yml": text])
        let project: Project = try StackLoader.load(["s.yml"], options, from: files)
        return WarningSummary.lines(project.warnings + (try project.specs(stack: "st", from: files).warnings))
    }

    private func file(_ keys: String, _ top: String = "") -> String { "services: {a: {image: x, \(keys)}}\n\(top)" }

    @Test func `each kind takes one line, and the harmful come first`() throws {
        let text: String = """
            services:
              a: {image: x, domainname: d, privileged: true, user: $A}
              b: {image: x, domainname: d, privileged: true, user: $B, hostname: $A}
              c: {image: x, domainname: d, x-swarm: {allow: {from: none}}}
            """
        #expect(
            try lines(text) == [
                "s.yml:4:32: services.c.x-swarm: has no effect: write x-swarmd: {allow.from: ...}",
                "s.yml:2:56: services.a.user: the variable A is not set; an empty string is used (also B)",
                "s.yml:2:44: services.a.privileged: has no effect: it grants privileges, so use x-swarmd: "
                    + "{container: {privileged: true}} (also in service b)",
                "s.yml:2:17: services.a.domainname: has no meaning in a swarm: put the domain into hostname "
                    + "(also in services b, c)",
            ])
    }

    @Test func `a line lists a limited number of places`() throws {
        let services: [String] = (0..<500).map { "  s\($0): {image: x, pid: host}" }
        let found: [String] = try lines("services:\n" + services.joined(separator: "\n"))
        #expect(found.count == 1 && found[0].hasSuffix("s11, s12 and 487 more)"))
    }

    @Test(arguments: [
        ("expose: [80]", "domainname: d"), ("container_name: a", "container_name: b"),
        ("links: [a]", "links: ['a:db']"), ("pull_policy: always", "pull_policy: never"),
        ("container_name: b, networks: {default: {aliases: [b]}}", "container_name: b, networks: [default]"),
        ("volumes: ['/a:/b:cached']", "volumes: ['/a:/b:Z']"), ("user: 1000", "user: 010"),
        ("environment: [A=1, A=1]", "environment: [A=1, A=2]"), ("environment: ['A=^a$']", "environment: ['A=^$a']"),
        ("healthcheck: {disable: true, retries: 3}", "healthcheck: {test: [curl]}"),
        (
            "restart: always, deploy: {restart_policy: {delay: 1s}}",
            "restart: always, deploy: {restart_policy: {condition: none}}"
        ),
        (
            "cpus: 0.5, deploy: {resources: {limits: {cpus: '0.5'}}}",
            "cpus: 1, deploy: {resources: {limits: {cpus: 2}}}"
        ),
    ])
    func `only what has a consequence is shown`(harmless: String, harmful: String) throws {
        #expect(try lines(file(harmless)) == [])
        #expect(try lines(file(harmful)).count == 1)
    }

    @Test func `a container's name that the file uses as a host comes before the others`() throws {
        let text: String = """
            services:
              web: {image: x, container_name: my-web, environment: ["URL=postgres://u@my-db:5432/d"]}
              db: {image: x, container_name: my-db}
            """
        let found: [String] = try lines(text)
        #expect(found.count == 2 && found[0].contains("my-db does not resolve") && found[0].contains("seems to use"))
        let scheme: String = "services: {db: {image: x, container_name: pg, environment: ['URL=pg://u@db/d']}}"
        #expect(try !lines(scheme).joined().contains("seems to use"))
    }

    @Test func `the lines of Docker's client stay as they are`() throws {
        let project: Project = try load(file("ports: ['127.0.0.1:1:1', '127.0.0.1:2:2'], restart: always"), .docker)
        let found: [String] = WarningSummary.lines(project.warnings)
        #expect(found.count == 3 && found == project.warnings.map(\.description))
    }

    @Test(arguments: [
        ("x-swarm: {allow: {from: none}}", "", "write x-swarmd: {allow.from"),
        ("x-SwarmD: {anything: 1}", "", "write x-swarmd"), ("x-swamrd: {mesh: {}}", "", "write x-swarmd: {mesh"),
        ("x-swarmd.allow.from: none", "", "write x-swarmd: {allow.from"),
        ("x-swarmd-backup: {target: t}", "", "write x-swarmd: {backup.target"),
        ("deploy: {x-swarm: {allow.from: none}}", "", "belong on the service"),
        ("deploy: {placement: {x-swarmd: {sticky: true}}}", "", "belong on the service"),
        ("volumes: [{type: volume, target: /d, x-swarmd: {backup: {target: t}}}]", "", "belong on the service"),
        ("volumes: ['db:/d']", "volumes: {db: {x-swarmd: {backup: {target: t}}}}", "the service that mounts"),
        ("volumes: ['db:/d']", "volumes: {db: {labels: [com.swarmd.backup.target=t]}}", "the service that mounts"),
        ("init: true", "networks: {default: {labels: [com.swarmd.allow.from=none]}}", "the services that use"),
        ("init: true", "x-swarmd: {allow: {from: none}}", "belong on each service"),
        ("labels: [com.swarmd.allow.from=none]", "", "put com.swarmd.allow.from into deploy.labels"),
        ("labels: [com.swarm.allow.from=none]", "", "put com.swarmd.allow.from into deploy.labels"),
        ("deploy: {labels: [com.swarm.allow.from=none]}", "", "write com.swarmd.allow.from"),
    ])
    func `a stray option gets its spelling or its place`(keys: String, top: String, remedy: String) throws {
        let found: [String] = try lines(file(keys, top))
        #expect(found.count == 1 && found.allSatisfy { $0.contains(remedy) }, "\(found)")
    }

    @Test(arguments: [
        ("x-swarmd: {allow: {from: none}}", ""), ("x-swarm: {restart: always, placement: {zone: a}}", ""),
        ("init: true", "x-swarm-defaults: {deploy: {replicas: 2}, x-swarmd: {allow: {from: none}}}"),
        ("init: true", "x-swarmd-defaults: {allow: {from: none}}"), ("environment: {x-swarmd: a}", ""),
    ])
    func `other extensions get no warning`(keys: String, top: String) throws {
        #expect(try lines(file(keys, top)) == [])
    }

    @Test(arguments: ["x-swarmd: *o", "x-swarmd: {<<: *o, ready.tcp: 80}", "x-swarmd: *o, profiles: [off]"])
    func `options at the top that serve as an anchor get no warning`(keys: String) throws {
        let text: String = "x-swarmd: &o {allow: {from: none}}\nservices: {a: {image: x, \(keys)}, b: {image: x}}"
        #expect(try lines(text) == [])
    }

    @Test(arguments: ["com.swarm.", "com.swarmd-", "COM.SwarmD.", "com.swramd.", "swarmd.", "io.swarmd.", "x-swarmd."])
    func `every option is recognized behind a wrong prefix`(prefix: String) {
        for row in ServiceOptionTable.rows { #expect(OptionSpelling.label(meantBy: prefix + row.key) == row.label) }
    }

    @Test(arguments: [
        "com.docker.swarm.service.name", "com.docker.swarm.cron.schedule", "swarm.cronjob.schedule",
        "swarm.autoscale.max", "swarmpit.service.deployment.autoredeploy", "com.swarm.owner", "backup.schedule",
        "com.example.backup.schedule", "com.swarmd.stack.author", "traefik.swarm.network", "swarmd", "", "...",
    ])
    func `the labels of others are not taken for options`(label: String) {
        #expect(OptionSpelling.label(meantBy: label) == nil)
    }

    @Test func `an overridden project name is reported`() throws {
        let exported: [String: String] = [Project.nameVariable: "old"]
        let overridden: String = "COMPOSE_PROJECT_NAME=old is overridden by the stack's name, st"
        #expect(try lines(file("init: true"), environment: exported) == [overridden])
        let used: [String] = try lines(file("hostname: $COMPOSE_PROJECT_NAME"), environment: exported)
        #expect(used.count == 1 && used[0].hasPrefix(overridden + ", also as ${COMPOSE_PROJECT_NAME}"))
        #expect(try lines(file("init: true"), environment: [Project.nameVariable: "st"]) == [])
        #expect(try lines(file("init: true"), environment: exported, stack: nil) == [])
        let named: [String] = try lines(file("init: true", "name: own"), environment: exported, stack: nil)
        #expect(named.count == 1 && named[0].contains("name: is overridden by COMPOSE_PROJECT_NAME=old"))
    }

    @Test(arguments: [("http://127.0.0.1:9", 1), ("http://127.0.0.1:9094", 0)])
    func `alerts without a receiver get a warning`(url: String, count: Int) throws {
        let file = """
            services: {a: {image: a, configs: [c]}}
            configs: {c: {content: 'webhook_configs: [{url: "\(url)"}]'}}
            """
        #expect(try specs(file).warnings.count { $0.kind == .silentAlerts } == count)
    }
}
