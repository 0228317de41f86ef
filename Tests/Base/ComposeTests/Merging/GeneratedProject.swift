import SwarmCore

/// A random Compose project with includes, `extends`, overrides, profiles and variables.
///
/// It leaves out what "Differences from Compose" in `reference/stacks.md` lists.
struct GeneratedProject {
    /// By relative path.
    private(set) var files: [String: String] = [:]
    private(set) var stackFiles: [String] = ["compose.yml"]
    private(set) var envFiles: [String] = []
    private(set) var profiles: [String] = []
    private(set) var environment: [String: String] = [:]
    private var generator: SeededGenerator
    /// Makes the items of each service distinct, because Compose drops one that repeats an overridden item.
    private var serial: Int = 0

    private static let services: [String] = ["web", "api", "job"]

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        addVariables()
        files["lib/base.yml"] = document([
            "root: " + service(hasImage: true), "leaf: " + service(extends: pick(["root", nil]), hasImage: true),
            "small: {user: small, ports: ['9:9'], environment: {SMALL: '${A}'}, volumes: [./small:/small]}",
        ])
        var includes: [String] = []
        for folder in some(["one", "two"]) { includes.append(include(folder)) }
        var main: [String] = ["db: {image: db}", "cache: {image: cache}"]
        for (index, name) in Self.services.enumerated() {
            let earlier: [String?] = Self.services.prefix(index).map(Optional.some)
            let bases: [String?] = [nil, "{file: lib/base.yml, service: leaf}"] + earlier
            main.append("\(name): " + service(extends: pick(bases), hasImage: true, hasTags: true))
        }
        // Docker's client refuses `name`, so each `env_file` has Compose's grammar.
        files["compose.yml"] =
            "name: shop\ninclude: [\(includes.joined(separator: ", "))]\n" + document(main) + objects()
        for name in some(["override.yml", "deploy/production.yml"]) {
            var amended: [String] = []
            for key in some(Self.services) {
                let base: String? = pick([nil, nil, "{file: lib/base.yml, service: small}"])
                amended.append("\(key): " + service(extends: base, hasTags: true))
            }
            files[name] = document(amended) + (chance(2) ? objects() : "")
            stackFiles.append(name)
        }
    }

    // MARK: Chance

    private mutating func chance(_ oneIn: Int) -> Bool { Int.random(in: 0..<oneIn, using: &generator) == 0 }

    private mutating func pick<Item>(_ items: [Item]) -> Item {
        items[Int.random(in: items.indices, using: &generator)]
    }

    private mutating func some(_ items: [String]) -> [String] {
        items.filter { _ in !chance(3) }.shuffled(using: &generator)
    }

    private mutating func list(_ items: [String]) -> String {
        "[" + items.shuffled(using: &generator).prefix(pick([1, 2])).joined(separator: ", ") + "]"
    }

    // MARK: Variables

    private mutating func text() -> String {
        pick(["plain", "${A}", "$B-x", "${C:-c}", "${D-d}", "${E:+e}", "${NONE:-${A}}", "$$A", "two words", ""])
    }

    private mutating func variableFile(_ names: [String], refersTo known: [String]) -> String {
        var lines: [String] = ["# A comment"]
        for name in some(names) {
            let (word, other) = ("v\(pick([1, 2, 3]))", pick(known))
            let value: String = pick([
                word, word, "", "\"\(word) \\\"q\\\"\"", "'\(word) $A'", "\(word) # note", "\(word)#1",
                "${\(other):-none}", "\"\(word)-${\(other)}\" # note", "  \(word)  ", "\"\(word)\nnext\"",
            ])
            lines.append((chance(8) ? "export " : "") + "\(name)=\(value)")
        }
        return lines.joined(separator: pick(["\n", "\n\n"])) + "\n"
    }

    private mutating func addVariables() {
        let names: [String] = ["A", "B", "C", "D", "E"]
        for name in names where chance(4) { environment[name] = pick(["shell", ""]) }
        for path in [".env", "staging.env", "local.env", "one/.env", "two/.env", "other.env"] {
            files[path] = variableFile(names, refersTo: names)
        }
        if chance(2) { envFiles = some(["staging.env", "local.env"]) }
        for folder in ["", "lib/", "one/", "two/", "one/inner/", "two/inner/"] {
            let known: [String] = ["K1", "K2", "K3"] + (["", "lib/"].contains(folder) ? ["A"] : [])
            for name in ["a.env", "b.env"] { files[folder + name] = variableFile(["K1", "K2", "K3"], refersTo: known) }
            files[folder + "labels"] = variableFile(["K1", "K4"], refersTo: ["NONE"])
        }
        switch pick([0, 1, 2, 3]) {
        case 0: profiles = some(["debug", "tools"])
        case 1: environment["COMPOSE_PROFILES"] = pick(["debug", "debug, tools", "*"])
        case 2: files[envFiles.last ?? ".env", default: ""] += "COMPOSE_PROFILES=tools\n"
        default: break
        }
    }

    // MARK: Files

    private func document(_ services: [String]) -> String {
        services.isEmpty ? "# Nothing\n" : "services:\n" + services.map { "  \($0)\n" }.joined()
    }

    private mutating func include(_ folder: String) -> String {
        var own: [String] = []
        for name in [folder] + some(["web", "api"]) { own.append("\(name): " + service(hasImage: true)) }
        var nested: String = ""
        if chance(2) {
            files[folder + "/inner/compose.yml"] = document(["\(folder): " + service(hasImage: true)])
            nested = "include: [inner/compose.yml]\n"
        }
        files[folder + "/compose.yml"] = nested + document(own) + (chance(2) ? objects() : "")
        guard chance(2) else { return folder + "/compose.yml" }
        files[folder + "/more.yml"] = document(["\(folder): " + service(hasTags: true)])
        return "{path: [\(folder)/compose.yml, \(folder)/more.yml]\(pick(["", ", env_file: other.env"]))}"
    }

    private mutating func objects() -> String {
        """
        networks: {front: \(pick(["{}", "{internal: true}", "{labels: {K1: x}}"])), back: \(pick(["null", "{}"]))}
        volumes: {data: \(pick(["null", "{labels: [K1=y]}", "{driver_opts: {\(pick(["a", "b"])): '1'}}"]))}
        secrets: {key: {file: \(pick(["a.env", "./b.env"]))}, cert: {file: labels}}
        configs: {page: {file: \(pick(["a.env", "labels"]))}}

        """
    }

    // MARK: Services

    private mutating func service(extends: String? = nil, hasImage: Bool = false, hasTags: Bool = false) -> String {
        serial += 1
        var entries: [String] = extends.map { ["extends: \($0)"] } ?? []
        if hasImage { entries.append("image: \(pick(["app", "\"app:${TAG:-1}\"", "other"]))") }
        for (key, value) in keys() where chance(3) {
            let tag: Int = hasTags ? pick(Array(0..<8)) : 2
            let overrides: Bool = tag == 1 && value != "null"
            entries.append("\(key): " + (tag == 0 ? "!reset null" : overrides ? "!override " + value : value))
        }
        return "{" + entries.joined(separator: ", ") + "}"
    }

    private mutating func pairs() -> String {
        let isList: Bool = chance(2)
        var items: [String] = []
        for name in some(["K1", "K2", "K4"]) {
            let value: String = text() + ".\(serial)"
            items.append(isList ? "\"\(name)=\(value)\"" : "\(name): \"\(value)\"")
        }
        return isList ? "[\(items.joined(separator: ", "))]" : "{\(items.joined(separator: ", "))}"
    }

    private mutating func keys() -> [(String, String)] {
        let condition: String = pick(["service_healthy", "service_started"])
        let mounts: [String] = [
            pick(["./src", "../up", "/srv"]) + "\(serial):/src" + pick(["", ":ro"]), "data:/data", "/cache",
            "{type: bind, source: ./conf\(serial), target: /conf, read_only: \(chance(2))}",
        ]
        let ports: [String] = [
            "'53:53/udp'", "'90'", "'7000-7001:70-71'", "'127.0.0.1:81:81'", "'${PORT:-82}:82'",
            "{target: 80, published: '8080', protocol: tcp, mode: \(pick(["host", "ingress"])), name: p\(serial)}",
        ]
        let deploy: [String] = [
            "replicas: \(pick(["0", "2", "'${COUNT:-3}'"]))", "labels: " + pairs(),
            "placement: {constraints: \(list(["node.role==worker", "node.labels.a==b"]))}",
            "resources: {limits: {\(pick(["cpus: '0.5'", "memory: 64m", "memory: 1g"]))}}",
            "update_config: {\(pick(["order: start-first", "parallelism: 2", "delay: 90s"]))}",
        ]
        let check: [String] = ["test: \(pick(["ok", "[CMD, ok]"]))", "retries: \(pick([1, 5]))", "interval: 90s"]
        let driver: String = pick(["", "driver: local, ", "driver: syslog, "])
        return [
            ("command", pick(["\"run '${NONE:-a b}' $$X\"", "[run, \"\(text())\"]", "null"])),
            ("entrypoint", pick(["/init", "[/bin/sh, -c]"])),
            ("environment", pairs()), ("labels", pairs()),
            ("env_file", pick(["a.env", "[b.env]", "[a.env, b.env]", "[{path: none.env, required: false}]"])),
            ("label_file", "[labels]"), ("user", "\"\(text())\""), ("tty", pick(["true", "false", "'${T:-true}'"])),
            ("restart", pick(["always", "'no'"])), ("stop_grace_period", pick(["1m30s", "5s"])),
            ("ports", list(ports)), ("volumes", list(mounts)),
            ("tmpfs", pick(["'/run:size=\(serial)m'", "['/run:size=\(serial)m', /tmp]"])),
            ("devices", list(["/dev/a", "/dev/b\(serial):/dev/x"])),
            ("dns", pick(["1.1.1.1", "[8.8.8.8, 1.1.1.1]"])), ("cap_add", list(["NET_ADMIN", "CHOWN"])),
            ("extra_hosts", pick(["['a:10.0.0.1']", "{a: 10.0.0.2}", "['b=10.0.0.3']"])),
            ("sysctls", pick(["{net.a: '\(serial)'}", "[net.a=\(serial), net.b=3]"])),
            ("ulimits", pick(["{nproc: 5}", "{nofile: {soft: 1, hard: 2}}", "{nofile: {soft: 3, hard: 4}}"])),
            ("secrets", list(["key", "{source: cert, target: /run/secrets/\(pick(["other", "cert"]))}"])),
            ("configs", list(["page", "{source: page, target: /etc/page, mode: 0400, uid: '\(serial)'}"])),
            ("networks", pick(["[front]", "[back, front]", "{front: {aliases: [\(pick(["x", "y"]))]}}", "{back: }"])),
            ("depends_on", pick(["[db]", "[cache]", "{db: {condition: \(condition), required: \(chance(2))}}"])),
            ("healthcheck", "{" + some(check).joined(separator: ", ") + "}"),
            ("logging", "{\(driver)options: {\(pick(["tag", "mode"])): \(pick(["a", "b"]))}}"),
            ("deploy", "{" + some(deploy).joined(separator: ", ") + "}"),
            ("build", pick(["./app", "{target: last}", "{context: ., args: [K1=1]}", "{args: {K2: '2'}}"])),
            ("profiles", list(["debug", "tools"])),
        ]
    }
}
