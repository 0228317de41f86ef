/// Whether what a project's parts name exists.
enum References {
    static let sections = ["services", "networks", "volumes", "secrets", "configs"]

    /// Notes every name that leads nowhere, every cycle of `depends_on`, and objects that say nothing of their content.
    ///
    /// - Parameters:
    ///   - dropped: the services that no active profile has, with their profiles.
    ///   - named: by section, names beyond the document's that are no error; nil when any name may be right.
    static func check(
        _ document: Value, _ dropped: [String: [String]], named: [String: Set<String>]?, _ findings: inout Findings
    ) {
        let services = document["services"]?.entries ?? []
        checkCycles(services, &findings)
        for (section, kind) in [("secrets", "secret"), ("configs", "config")] {
            for object in document[section]?.entries ?? [] {
                checkContent(object, kind, "\(section).\(object.key)", &findings)
            }
        }
        guard let named else { return }
        let names = Names(document, named)
        for service in services {
            let path = "services.\(service.key)"
            check(service.value, path, names) { position, place, message in
                findings.error(at: position, path: place, message)
            }
            for dependency in service.value["depends_on"].map(Dependencies.mapping)?.entries ?? [] {
                let profiles = dropped[dependency.key]?.joined(separator: " or ")
                guard profiles != nil || !names.services.contains(dependency.key),
                    dependency.value["required"]?.bool != false
                else { continue }
                // Docker ignores the list form, and people name services of other stacks in it.
                guard profiles != nil || service.value["depends_on"]?.list == nil else {
                    findings.warn(
                        .unknownDependency, at: dependency.keyPosition, path: "\(path).depends_on",
                        subject: dependency.key,
                        "service \"\(dependency.key)\" is not in this stack and is not waited for")
                    continue
                }
                findings.error(
                    at: dependency.keyPosition, path: "\(path).depends_on",
                    profiles.map { "service \"\(dependency.key)\" is part of the stack only with --profile \($0)" }
                        ?? "undefined service \"\(dependency.key)\"")
            }
        }
    }

    /// The part of it that the Docker client sees to when it deploys, in its words.
    static func checkServices(_ document: Value, _ findings: inout Findings) {
        let names = Names(document)
        for service in document["services"]?.entries ?? [] {
            check(service.value, "", names) { position, _, message in
                findings.error(at: position, "service \(service.key): \(message)")
            }
        }
    }

    private struct Names {
        var services, networks, volumes, secrets, configs: Set<String>

        init(_ document: Value, _ named: [String: Set<String>] = [:]) {
            func keys(_ section: String) -> Set<String> {
                (named[section] ?? []).union((document[section]?.entries ?? []).map(\.key))
            }
            services = keys("services")
            networks = keys("networks").union(["default"])
            volumes = keys("volumes")
            secrets = keys("secrets")
            configs = keys("configs")
        }
    }

    private static func check(
        _ service: Value, _ path: String, _ names: Names, note: (Position, String, String) -> Void
    ) {
        for network in service["networks"]?.entries ?? [] where !names.networks.contains(network.key) {
            note(network.keyPosition, "\(path).networks", "undefined network \"\(network.key)\"")
        }
        for (index, mount) in (service["volumes"]?.list ?? []).enumerated() {
            guard let type = mount["type"]?.string, type == "volume" || type == "cluster",
                let source = mount["source"]?.string, !source.isEmpty, !names.volumes.contains(source),
                !(type == "cluster" && source.hasPrefix("group:"))
            else { continue }
            note(mount.position, "\(path).volumes.\(index)", "undefined volume \"\(source)\"")
        }
        for (section, known, kind) in [("secrets", names.secrets, "secret"), ("configs", names.configs, "config")] {
            for (index, item) in (service[section]?.list ?? []).enumerated() {
                let source = item["source"]?.string ?? ""
                guard !known.contains(source) else { continue }
                note(item.position, "\(path).\(section).\(index)", "undefined \(kind) \"\(source)\"")
            }
        }
    }

    /// Follows `depends_on` from every service once, without recursion: a chain may be as long as the file.
    private static func checkCycles(_ services: [Value.Entry], _ findings: inout Findings) {
        var edges: [String: [Value.Entry]] = [:]
        for service in services {
            edges[service.key] = service.value["depends_on"].map(Dependencies.mapping)?.entries ?? []
        }
        let hasConditions = Set(services.filter { $0.value["depends_on"]?.entries != nil }.map(\.key))
        enum Mark {
            /// With its index in the stack.
            case open(Int)
            case done
        }
        var marks: [String: Mark] = [:]
        for service in services where marks[service.key] == nil {
            var stack: [(name: String, next: Int, lastWithConditions: Int)] = []
            func open(_ name: String) {
                marks[name] = .open(stack.count)
                let last = hasConditions.contains(name) ? stack.count : stack.last?.lastWithConditions ?? -1
                stack.append((name, 0, last))
            }
            open(service.key)
            while let (name, next, lastWithConditions) = stack.last {
                let outgoing = edges[name] ?? []
                guard next < outgoing.count else {
                    marks[name] = .done
                    stack.removeLast()
                    continue
                }
                stack[stack.count - 1].next += 1
                let edge = outgoing[next]
                switch marks[edge.key] {
                case .open(let start):
                    let shown = stack[start...].prefix(StackLimits.listedMax).map(\.name)
                    let rest = stack.count - start - shown.count
                    let cycle = shown + (rest > 0 ? ["\(rest) more"] : []) + [edge.key]
                    // Docker deploys a cycle of the list form.
                    let isError = lastWithConditions >= start
                    let message = "dependency cycle: \(cycle.joined(separator: " -> "))"
                    let path = "services.\(name).depends_on"
                    if isError {
                        findings.error(at: edge.keyPosition, path: path, message)
                    } else {
                        findings.warn(
                            .dependencyCycle, at: edge.keyPosition, path: path,
                            message + "; one of these services starts without waiting")
                    }
                case .done: continue
                case nil: open(edge.key)
                }
            }
        }
    }

    private static func checkContent(
        _ object: Value.Entry, _ kind: String, _ path: String, _ findings: inout Findings
    ) {
        let sources = ["file", "environment", "content", "external", "driver"].filter { object.value[$0] != nil }
        if sources.count == 1 || (sources.contains("external") && sources.count == 2) { return }
        findings.error(
            at: object.keyPosition, path: path,
            sources.isEmpty
                ? "needs one of file, environment, content or external"
                : "\(sources.joined(separator: " and ")) cannot both set the \(kind)'s content")
    }
}
