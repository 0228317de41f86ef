import SwarmCore
import SwarmModel

/// Writes `mesh` out as the services, configs, variables and labels that a user could have written.
extension MeshStack {
    static let proxyVariables: [String] = ["http_proxy", "HTTP_PROXY"]

    mutating func expanded() -> Value {
        guard let first = members.first, errors.isEmpty else { return document }
        var result: Value = document
        var configs: Value = document["configs"] ?? Value(.map([]), at: document.position)
        for secret in EnvoySecret.allCases {
            configs[secret.configKey] = Value(
                json: ["content": .string(secret.file.compact)], at: first.mesh.field.value.position)
        }
        for member in members {
            let (servers, position): ([MeshServer], Position) = (servers(for: member), member.mesh.field.value.position)
            var service: Value = member.service
            service["environment"] = environment(of: member)
            var deploy: Value = service["deploy"] ?? Value(.map([]), at: position)
            var labels: Value = deploy["labels"] ?? Value(.map([]), at: position)
            for (key, text) in options(of: member) {
                labels[ServiceOptionTable.prefix + key] = Value(.string(text), at: position)
            }
            let required: (key: String, text: String) = (SidecarRules.requiredLabel, "\(stack)_\(member.proxyKey)")
            for (key, text) in [required] + edgeLabels(of: member) { labels[key] = Value(.string(text), at: position) }
            deploy["labels"] = labels
            service["deploy"] = deploy
            result["services"]?[member.key] = service
            result["services"]?[member.proxyKey] = proxy(of: member)
            if let own = member.mesh.config {
                guard MeshSettings.isFile(own.text) else { continue }
                configs[member.proxyKey] = Value(json: ["file": .string(own.text)], at: own.value.position)
            } else {
                let base: JSONValue = EnvoyConfiguration(member: member, stack: stack, servers: servers).bootstrap
                let file: JSONValue = EnvoyAdditions(proxy: "\(stack)_\(member.proxyKey)").apply(to: base)
                configs[member.proxyKey] = Value(json: ["content": .string(file.compact)], at: position)
            }
        }
        diagnostics += members.flatMap { warningsOfOpenings(in: $0) } + warningsOfCallers
        result["configs"] = configs
        return result
    }

    private func environment(of member: Member) -> Value {
        let position: Position = member.mesh.field.value.position
        var variables: Value = member.service["environment"] ?? Value(.map([]), at: position)
        let served: [String] = servers(for: member).flatMap { [$0.key, $0.name] }
        // The proxy cannot pass on a request for a host with an underscore.
        let direct: Set<String> = Self.hosts(namedBy: member.service).union(services.map(\.key))
            .filter { $0.contains("_") }.subtracting(served)
        for (name, twin) in [("no_proxy", "NO_PROXY"), ("NO_PROXY", "no_proxy")] {
            let own: Value? = member.service["environment"]?[name] ?? member.service["environment"]?[twin]
            let hosts: [String] = ["localhost", "127.0.0.1", own?.string ?? ""] + direct.sorted()
            variables[name] = Value(.string(hosts.filter { !$0.isEmpty }.joined(separator: ",")), at: position)
        }
        for name in Self.proxyVariables {
            variables[name] = Value(.string("http://127.0.0.1:\(MeshSettings.outboundPort)"), at: position)
        }
        return variables
    }

    private func options(of member: Member) -> [(key: String, text: String)] {
        var options: [(key: String, text: String)] = []
        if let list = member.allowList { options.append(("allow.from", list)) }
        let service: Value = member.service
        guard let port = member.mesh.port, service["deploy"]?["mode"]?.string?.hasSuffix("job") != true else {
            return options
        }
        // The proxy accepts connections before the application does.
        if ["ready.http", "ready.tcp", "ready.cmd"].allSatisfy({ service.option($0) == nil }) {
            options.append(("ready.tcp", String(port)))
        }
        // A drain must outlast the connections between proxies.
        let grace: Int64? = service["stop_grace_period"]?.string.flatMap { try? GoDuration.parse($0, as: .stackFile) }
        if let grace, grace < 3_000_000_000, service.option("drain.timeout") == nil {
            options.append(("drain.timeout", "3s"))
        }
        return options
    }

    private func proxy(of member: Member) -> Value {
        let mesh: MeshSettings = member.mesh
        var labels: JSONValue = [
            ServiceSpec.meshProxyLabel: "true", "com.swarmd.sidecar.of": .string(member.key),
            "com.swarmd.sidecar.order": "first", "com.swarmd.container.identity": "true",
        ]
        if mesh.config == nil {
            labels["com.swarmd.ready.http"] = .string("\(MeshSettings.metricsPort)/ready")
            labels["prometheus.io/port"] = .string(String(MeshSettings.metricsPort))
            labels["prometheus.io/path"] = "/stats/prometheus"
        } else if mesh.port != nil {
            labels["com.swarmd.ready.tcp"] = .string(String(MeshSettings.inboundPort))
        }
        let file: String = mesh.config == nil ? MeshSettings.generatedPath : "/etc/envoy/mesh.yaml"
        let source: String = mesh.config.flatMap { MeshSettings.isFile($0.text) ? nil : $0.text } ?? member.proxyKey
        var configs: [JSONValue] = [["source": .string(source), "target": .string(file)]]
        for secret in EnvoySecret.allCases {
            configs.append(["source": .string(secret.configKey), "target": .string(secret.path)])
        }
        let name: String = "\(stack)_\(member.key)"
        // Linux gives each user 128 inotify instances and a proxy takes four, so services do not share one user.
        let user: Int = 61_000 + name.utf8.reduce(0) { (sum: Int, byte: UInt8) in (sum * 31 + Int(byte)) % 3989 }
        let destinations: Set<String> = Set(mesh.routes.flatMap { $0.destinations.map(\.service.text) })
        var arguments: [String] = [
            "--config-path", file, "--service-cluster", name, "--service-node", name, "--concurrency", "2",
            "--log-level", "warn", "--disable-hot-restart",
        ]
        if mesh.config == nil { arguments += EnvoyAdditions.arguments }
        let service: JSONValue = [
            "image": .string(mesh.image), "entrypoint": ["envoy"], "command": .array(arguments.map(JSONValue.string)),
            "user": .string("\(user):\(user)"), "cap_drop": ["ALL"], "read_only": true, "configs": .array(configs),
            "depends_on": .array(destinations.sorted().map(JSONValue.string)),
            "deploy": [
                "labels": labels, "restart_policy": ["condition": "any", "delay": "1s"],
                "update_config": ["failure_action": "rollback"],
            ],
        ]
        var value: Value = Value(json: service, at: mesh.field.value.position)
        value["deploy"]?["resources"] = mesh.resources
        value["logging"] = member.service["logging"]
        return value
    }
}

extension Value {
    fileprivate init(json: JSONValue, at position: Position) {
        let content: Content =
            switch json {
            case .null: .null
            case .bool(let flag): .bool(flag)
            case .number(let text), .string(let text): .string(text)
            case .array(let items): .list(items.map { Value(json: $0, at: position) })
            case .object(let members):
                .map(
                    members.map {
                        Entry(key: $0.key, keyPosition: position, value: Value(json: $0.value, at: position))
                    })
            }
        self.init(content, at: position)
    }
}
