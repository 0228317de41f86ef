import SwarmCore
import SwarmModel

/// Which ports of a member are open, and to whom.
extension MeshStack.Member {
    var hasOwnList: Bool { service.option("allow.from") != nil }
    var closesPorts: Bool { mesh.port != nil && !hasOwnList }

    /// The value of `allow.from`. Nil leaves it as it is.
    var allowList: String? {
        let inbound: UInt16 = MeshSettings.inboundPort
        var rules: [String]
        if closesPorts {
            rules = ["*:\(inbound)"] + edgePorts.map { "/edge:\($0)" }
        } else if let ownRules {
            let callers: [AllowRule] = mesh.allow?.flatMap(\.callers) ?? plainRules
            rules = ownRules.map(\.description)
            rules += callers.map { rule in "\(rule.description.prefix { $0 != ":" }):\(inbound)" }
        } else {
            return nil
        }
        return rules.isEmpty ? nil : rules.withoutRepeats.joined(separator: ",")
    }

    private var ownRules: [AllowRule]? { service.option("allow.from")?.string.flatMap { try? AllowRule.list($0) } }

    /// The user's rules that open the application's port.
    fileprivate var plainRules: [AllowRule] {
        guard let port = mesh.port else { return [] }
        return (ownRules ?? []).filter { rule in
            rule.ports.map { $0.transport == "tcp" && $0.range.contains(port) } ?? true
        }
    }

    /// The ports to which the service's labels send the edge, which has no proxy.
    fileprivate var edgePorts: [UInt16] {
        (service["deploy"]?["labels"]?.entries ?? []).filter {
            $0.key.lowercased().hasSuffix(".loadbalancer.server.port")
        }
        .compactMap { UInt16($0.value.string ?? "") }.sorted()
    }
}

extension MeshStack {
    /// The hosts of the URLs in a service's variables and command.
    static func hosts(namedBy service: Value) -> Set<String> {
        var texts: [Value] = (service["environment"]?.entries ?? []).map(\.value)
        for key in ["entrypoint", "command"] { texts += service[key]?.list ?? [] }
        var hosts: Set<String> = []
        for text in texts.compactMap(\.string) {
            for rest in text.split(separator: "://", omittingEmptySubsequences: false).dropFirst() {
                let authority: Substring =
                    rest.prefix { $0 != "/" && !$0.isWhitespace }.split(separator: "@").last ?? ""
                hosts.insert(String(authority.prefix { KeyRule.name.allows(String($0)) }))
            }
        }
        return hosts
    }

    /// Makes each of the member's routers remove the header in which the application expects its caller's identity.
    func edgeLabels(of member: Member) -> [(key: String, text: String)] {
        let labels = member.service["deploy"]?["labels"]?.entries ?? []
        let routers: [String] = labels.map(\.key).filter {
            $0.lowercased().hasPrefix("traefik.http.routers.") && $0.lowercased().hasSuffix(".rule")
        }
        guard member.mesh.port != nil, !routers.isEmpty else { return [] }
        let name: String = "\(stack)_\(member.proxyKey)".replacing(".", with: "-")
        // Many servers read an underscore in a header's name as a dash.
        let spellings: [String] = ["Forwarded", "Client", "Cert"].reduce(["X"]) { starts, word in
            starts.flatMap { ["\($0)-\(word)", "\($0)_\(word)"] }
        }
        return spellings.map { ("traefik.http.middlewares.\(name).headers.customrequestheaders.\($0)", "") }
            + routers.map { rule in
                let key: String = rule.dropLast("rule".count) + "middlewares"
                let own = labels.first { $0.key.lowercased() == key.lowercased() }
                return (own?.key ?? key, [name, own?.value.string ?? ""].filter { !$0.isEmpty }.joined(separator: ","))
            }
    }

    /// The ways around the proxy that the user may not expect.
    func warningsOfOpenings(in member: Member) -> [Diagnostic] {
        guard let port = member.mesh.port, let field = member.mesh.field["port"] else { return [] }
        var ways: [String] = member.plainRules.map { "through the rule \($0) of allow.from" }
        if member.service["ports"]?.list?.contains(where: { $0["target"]?.integer == Int128(port) }) == true {
            ways.append("through its published port")
        }
        if member.closesPorts, member.mesh.allow != nil, member.edgePorts.contains(port) {
            ways.append("to the edge")
        }
        var found: [Diagnostic] = ways.map {
            field.warning(
                .meshBypass, subject: "\(member.key):\(port) \($0)",
                "\(port) stays open \($0), without mutual TLS and the mesh's rules")
        }
        if member.key.contains("_") {
            found.append(
                field.warning(
                    .meshRefusedHost,
                    "the proxy refuses hosts with an underscore; call http://\(MeshServer.host(member.key))/"))
        }
        return found
    }

    /// The calls that the file shows, and that will fail.
    var warningsOfCallers: [Diagnostic] {
        var found: [Diagnostic] = []
        for entry in services {
            let hosts: Set<String> = Self.hosts(namedBy: entry.value)
            let isMember: Bool = members.contains { $0.key == entry.key }
            for server in members where server.mesh.port != nil {
                let name: String = "\(stack)_\(server.key)"
                let message: String
                if isMember, hosts.contains(name) {
                    message = "the proxy refuses the host \(name); call http://\(MeshServer.host(server.key))/"
                } else if !isMember, server.closesPorts, hosts.contains(name) || hosts.contains(server.key) {
                    message = "\(server.key) accepts calls only through the mesh; add x-swarmd: {mesh: {}}"
                } else {
                    continue
                }
                let kind: WarningKind = isMember ? .meshRefusedHost : .meshOutsideCaller
                found.append(Diagnostic(kind, at: entry.keyPosition, path: "services.\(entry.key)", message))
            }
        }
        return found
    }
}
