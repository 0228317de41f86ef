import SwarmCore
import SwarmModel

/// The services of a stack file that have `mesh`, and whom each of them can call.
struct MeshStack {
    struct Member {
        let key: String
        let service: Value
        let mesh: MeshSettings
        let networks: Set<String>

        var proxyKey: String { key + "-mesh" }
    }

    /// Each proxy's configuration names all servers, so the total grows with the square of this.
    static let membersMax: Int = 100

    let document: Value
    let stack: String
    private(set) var members: [Member] = []
    var diagnostics: [Diagnostic] = []

    init(_ document: Value, stack: String) {
        (self.document, self.stack) = (document, stack)
        var reader: MeshReader = MeshReader()
        for entry in services {
            guard let mesh = reader.settings(of: entry) else { continue }
            guard members.count < Self.membersMax else {
                diagnostics = [mesh.field.error("more than \(Self.membersMax) services have mesh; split the stack")]
                return
            }
            let named: [String] = (entry.value["networks"]?.entries ?? []).map(\.key)
            members.append(
                Member(
                    key: entry.key, service: entry.value, mesh: mesh, networks: Set(named.isEmpty ? ["default"] : named)
                ))
        }
        members.sort { $0.key < $1.key }
        diagnostics = reader.diagnostics + members.flatMap { obstacles(to: $0) + problemsOfRoutes(of: $0) }
    }

    var services: [Value.Entry] { document["services"]?.entries ?? [] }
    var errors: [Diagnostic] { diagnostics.filter { $0.severity == .error } }

    /// Each host belongs to one server, and a service's own name goes before all aliases.
    func servers(for caller: Member) -> [MeshServer] {
        var all: [MeshServer] = []
        for member in members where member.mesh.port != nil && !member.networks.isDisjoint(with: caller.networks) {
            let aliases: [String] = member.networks.intersection(caller.networks).sorted().flatMap {
                (member.service["networks"]?[$0]?["aliases"]?.list ?? []).compactMap(\.string)
            }
            all.append(
                MeshServer(
                    stack: stack, key: member.key, reference: member.key, port: member.mesh.port,
                    hosts: [member.key] + aliases.filter(KeyRule.name.allows),
                    hasVirtualIP: member.service["deploy"]?["endpoint_mode"]?.string?.lowercased() != "dnsrr"))
        }
        for (other, key) in caller.mesh.calls where !all.contains(where: { $0.name == "\(other)_\(key)" }) {
            all.append(MeshServer(stack: other, key: key, reference: "\(other)/\(key)", hosts: [key]))
        }
        let keys: Set<String> = Set(services.map { $0.key.lowercased() })
        var taken: Set<String> = []
        for (index, server) in all.enumerated() {
            all[index].hosts = (server.hosts + [server.name]).map(MeshServer.host).filter {
                ($0 == server.reference.lowercased() || !keys.contains($0)) && taken.insert($0).inserted
            }
        }
        return all
    }

    private func obstacles(to member: Member) -> [Diagnostic] {
        let (service, mesh): (Value, MeshSettings) = (member.service, member.mesh)
        var reasons: [String] = []
        if service.option("sidecar.of") != nil || service["network_mode"] != nil {
            reasons.append(
                "cannot be used with sidecar.of or network_mode; give it to the service that has the networks")
        }
        if service.option("external.addresses") != nil {
            reasons.append("needs tasks, and outside endpoints have none")
        }
        if !service.hasOwnNamespace(among: EntryTable(document["networks"])) {
            reasons.append("cannot be used on the networks host and none; use an overlay network")
        }
        for option in ["failover", "peer.share"] where mesh.port != nil && service.option(option) != nil {
            reasons.append("port cannot be used with \(option), because a peered swarm has other roots; remove one")
        }
        if document["services"]?[member.proxyKey] != nil {
            reasons.append("its proxy needs the name \(member.proxyKey); rename that service")
        }
        for key in [member.proxyKey] + EnvoySecret.allCases.map(\.configKey) where document["configs"]?[key] != nil {
            reasons.append("its proxy needs the name \(key); rename that config")
        }
        for name in Self.proxyVariables where service["environment"]?[name]?.string?.isEmpty == false {
            reasons.append("sets \(name), which the service's environment has too; remove it there")
        }
        if let tracing = mesh.tracing, members.contains(where: { $0.key == tracing.host && $0.closesPorts }) {
            reasons.append("spans travel outside the mesh, and \(tracing.host) refuses that; give it an allow.from")
        }
        var found: [Diagnostic] = reasons.map(mesh.field.error)
        if let config = mesh.config, !MeshSettings.isFile(config.text), document["configs"]?[config.text] == nil {
            found.append(config.error("undefined config \"\(config.text)\"; write ./\(config.text) for a file"))
        }
        for rule in (mesh.allow ?? []).flatMap(\.callers) {
            guard case .service(let name, .own) = rule.source, document["services"]?[name] == nil else { continue }
            found.append(
                (mesh.field["allow"] ?? mesh.field).warning(
                    .meshUnknownCaller, subject: name, "service \"\(name)\" is not in this stack"))
        }
        return found
    }

    private func problemsOfRoutes(of member: Member) -> [Diagnostic] {
        guard !member.mesh.routes.isEmpty else { return [] }
        let known: Set<String> = Set(servers(for: member).map(\.reference))
        var (found, finished): ([Diagnostic], Set<String>) = ([], [])
        for route in member.mesh.routes {
            var names: [MeshSettings.Field] = [route.service] + route.destinations.map(\.service)
            if let mirror = route.mirror { names.append(mirror.service) }
            found += names.filter { !known.contains($0.text) }.map { $0.error(whyUnreachable($0.text, from: member)) }
            if finished.contains(route.service.text) {
                found.append(
                    route.service.warning(
                        .meshUnreachableRoute, "has no effect: an earlier route takes all requests; put it last"))
            }
            if route.path == "/", route.headers.isEmpty { finished.insert(route.service.text) }
        }
        return found
    }

    private func whyUnreachable(_ name: String, from caller: Member) -> String {
        guard document["services"]?[name] != nil else {
            return "unknown service \(name.debugDescription); name one of this stack, or one that calls lists"
        }
        return members.contains { $0.key == name && $0.mesh.port != nil }
            ? "\(name) shares no network with \(caller.key); put both on one"
            : "\(name) is not served by the mesh; give it mesh: {port: PORT}"
    }
}
