import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `swarmctl edge enable`. Repeating it changes only what its flags name.
struct EdgeEnable {
    /// Flags of `service create`, which are applied as `service update` applies their `-add` forms.
    private static let addedFlags: [String] = ["config", "env", "mount", "secret"]
    private static let plainFlags: [String] = ["limit-cpu", "limit-memory"]
    private static let commonFlags: [String] = ["detach", "no-resolve-image", "quiet", "with-registry-auth"]

    static let command = Command(
        "enable", "Run Traefik on ports 80 and 443 of the nodes, or change its settings",
        flags: [
            Flag("acme-cacert", .string, "File with the roots of a private ACME server").offering(.files),
            Flag(
                "acme-directory", .string, "URL of the ACME directory, \"letsencrypt\", \"staging\" or \"none\"",
                default: "\"letsencrypt\""),
            Flag("acme-env", .list(), "Set a variable for lego, such as a credential; NAME alone takes its value here"),
            Flag("acme-env-file", .list(), "Read in a file of variables for lego").offering(.files),
            Flag(
                "challenge", .string, "Challenge, except for wildcards (\"http\", \"dns\")", default: "\"http\""),
            Flag("constraint", .list(), "Placement constraints, in place of the present ones; \"\" removes them"),
            Flag("dns-provider", .string, "lego's provider for DNS challenges"),
            Flag("dns-resolver", .list(), "DNS server with which lego looks up zones and records"),
            Flag("dns-skip-check", .bool, "Do not wait until the zone's name servers have a challenge's record"),
            Flag("email", .string, "Contact address of a new ACME account"),
            Flag("image", .string, "Traefik's image", default: "\"\(EdgeSpec.image)\""),
            Flag("metrics", .bool, "Measure requests for the monitoring stack (default for a new edge)"),
            Flag("plain-http", .bool, "Serve routers that name the entry point http or web (default for a new edge)"),
            Flag("reset", .bool, "After `edge disable`, start with the default service instead of the last one"),
            Flag("replace", .string, "Take the certificates, settings and ports of this service from Compose/edge"),
            Flag(
                "trusted-proxy", .list(),
                "Subnets of proxies in front of the edge, in place of the present ones; \"\" removes them"),
        ] + ServiceFlags.create.filter { (addedFlags + plainFlags + commonFlags).contains($0.name) }
    ) { try await EdgeEnable(invocation: $0).run() }

    let invocation: Invocation

    private var client: EngineClient { invocation.client }

    private func run() async throws {
        var request: EdgeSettingsRequest = try settings()
        let report: EdgeReport = try await EdgeVerbs.report(client)
        let services: [Service] = try await client.services()
        let existing: Service? = services.first { $0.spec.name.lowercased() == EdgeService.name }
        let takeover: EdgeTakeover? = try await checkRoom(existing, among: services)
        let change: ServiceChange = try await serviceChange()
        // A bad flag is refused before anything is stored.
        _ = try change.apply(to: ServiceSpec())
        let proxies: [String]? = try invocation.flags.texts["trusted-proxy"].map(EdgeSpec.proxies)
        try await checkConstraints()
        // The routers that it takes over may rely on being redirected.
        if takeover != nil { request.servesPlainHTTP = request.servesPlainHTTP ?? false }
        if report.directory == nil {
            request.directory = request.directory ?? takeover?.acmeDirectory ?? variable("ACME_DIRECTORY")
        }
        try EdgeVerbs.show(await client.post(EdgeVerbs.path, body: request), invocation)
        if let takeover {
            let body: EdgeImportRequest = EdgeImportRequest(service: takeover.old.id)
            try EdgeVerbs.show(await client.post(EdgeVerbs.certificatesPath + "/import", body: body), invocation)
        }
        try await deploy(change, proxies, over: existing, takeover)
        if takeover != nil || !invocation.isOn("detach") { try await wait(from: existing) }
        if let takeover {
            try await takeover.movePorts(client)
            if !invocation.isOn("detach") { try await wait(from: existing) }
            invocation.console.complain("Check your sites, then run `swarmctl service rm \(takeover.old.spec.name)`.")
        }
        invocation.console.print(EdgeService.name)
    }

    private func variable(_ name: String) -> String? { invocation.environment[name].flatMap { $0.isEmpty ? nil : $0 } }

    private func settings() throws -> EdgeSettingsRequest {
        let flags: ParsedFlags = invocation.flags
        var request: EdgeSettingsRequest = EdgeSettingsRequest()
        (request.directory, request.email) = (flags.text("acme-directory"), flags.text("email"))
        (request.challenge, request.dnsProvider) = (flags.text("challenge"), flags.text("dns-provider"))
        guard request.directory != "" else {
            throw CommandFailure("--acme-directory is empty: give a URL, or \"none\"")
        }
        request.caCertificates = try flags.text("acme-cacert").map { $0.isEmpty ? "" : try TextFile.text($0).text }
        if let roots = invocation.hosted?.order.edge?.caCertificates { request.caCertificates = roots }
        request.dnsResolvers = flags.texts["dns-resolver"]
        if flags.isSet("plain-http") { request.servesPlainHTTP = flags.isOn("plain-http") }
        if flags.isSet("dns-skip-check") { request.skipsDNSCheck = flags.isOn("dns-skip-check") }
        if flags.isAnySet(["acme-env", "acme-env-file"]) {
            let files: [String] = try EnvironmentFile.read(flags.list("acme-env-file"))
            request.environment = ServiceCreation.pairs(
                EnvironmentFile.resolve(flags.list("acme-env"), files: files, from: invocation.environment))
        }
        return request
    }

    private func checkRoom(_ existing: Service?, among services: [Service]) async throws -> EdgeTakeover? {
        guard existing.map({ EdgeService.isEdge($0.spec) }) != false else {
            throw CommandFailure("another service is named \(EdgeService.name): deploy it under another name first")
        }
        if let name = invocation.flag("replace") {
            let takeover: EdgeTakeover = EdgeTakeover(old: try await client.service(name))
            try takeover.check(among: services)
            return takeover
        }
        let holder: Service? = services.first { service in
            (service.spec.endpointSpec?.ports ?? []).contains {
                [80, 443].contains($0.publishedPort) && $0.effectiveProtocol == "tcp"
            }
        }
        let hasPorts: Bool = existing?.spec.endpointSpec?.ports?.contains { $0.publishedPort ?? 0 != 0 } == true
        guard !hasPorts, let name = holder?.spec.name else { return nil }
        throw CommandFailure(
            "service \(name) publishes port 80 or 443. If it is from Compose/edge, add `--replace \(name)`; otherwise "
                + "remove those ports from it")
    }

    private var constraints: [String]? { invocation.flags.texts["constraint"]?.filter { !$0.isEmpty } }

    /// A mistyped constraint would take every site offline.
    private func checkConstraints() async throws {
        guard let constraints else { return }
        let nodes: [Node] = try await client.nodes().filter {
            $0.status.state == "ready" && $0.spec.availability == "active"
        }
        guard nodes.contains(where: { $0.satisfies(Placement(constraints: constraints)) }) else {
            throw CommandFailure("no active node meets \(constraints.joined(separator: " and ")): correct --constraint")
        }
    }

    /// The service as it was when the edge was disabled.
    private func disabledSpec() async throws -> ServiceSpec? {
        guard !invocation.isOn("reset") else { return nil }
        do {
            let spec: ServiceSpec = try await client.get(EdgeVerbs.path + "/disabled")
            // An abandoned takeover has only temporary ports.
            guard spec.endpointSpec?.ports?.contains(where: { $0.publishedPort ?? 0 != 0 }) == true else { return nil }
            invocation.console.complain("Restoring the service as it was disabled. --reset uses the defaults instead.")
            return spec
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    private func serviceChange() async throws -> ServiceChange {
        var flags: ParsedFlags = ParsedFlags()
        for name in Self.addedFlags + Self.plainFlags + ["image"] {
            for text in invocation.list(name) { flags.set(Self.addedFlags.contains(name) ? name + "-add" : name, text) }
        }
        return ServiceChange(
            flags: flags, references: try await ReferenceLookup.resolve(flags, suffix: "-add", client),
            environment: invocation.environment)
    }

    private func deploy(
        _ change: ServiceChange, _ proxies: [String]?, over existing: Service?, _ takeover: EdgeTakeover?
    ) async throws {
        var spec: ServiceSpec = existing?.spec ?? ServiceSpec()
        var isNew: Bool = false
        if existing == nil, takeover == nil, let last = try await disabledSpec() {
            spec = last
        } else if existing == nil {
            var generator: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
            let network: ObjectID = try await client.network(EdgeService.name, scope: "swarm").id
            spec = try EdgeSpec.make(network: network, password: Identifier.random(using: &generator))
            spec.taskTemplate.containerSpec?.image = variable("EDGE_IMAGE") ?? EdgeSpec.image
            takeover?.inherit(into: &spec)
            isNew = true
        }
        if !change.flags.texts.isEmpty { spec = try EdgeSpec.applying(change, to: spec) }
        if invocation.flags.isSet("metrics") {
            try EdgeSpec.setMetrics(invocation.isOn("metrics"), in: &spec)
        } else if isNew, !EdgeSpec.hasOwnMetrics(spec) {
            try EdgeSpec.setMetrics(true, in: &spec)
        }
        if let proxies { EdgeSpec.trust(proxies, in: &spec) }
        if let constraints { spec.taskTemplate.placement?.constraints = constraints.isEmpty ? nil : constraints }
        let image: String = spec.taskTemplate.containerSpec?.image ?? ""
        var auth: String? = invocation.isOn("with-registry-auth") ? RegistryLogin.header(for: image) : nil
        var warnings: [String] = EdgeSpec.warnings(about: spec)
        if existing == nil || invocation.flags.isSet("image"), !invocation.isOn("no-resolve-image") {
            let pinned = try await ImagePinning.pin(&spec, invocation)
            auth = pinned.auth
            pinned.warning?.show(invocation)
        }
        if let existing {
            guard spec != existing.spec || auth != nil else { return }
            warnings += try await ServiceUpdater.update(existing, to: spec, registryAuth: auth, using: client)
        } else {
            warnings += try await client.createService(spec, registryAuth: auth).warnings
        }
        for warning in warnings { invocation.console.complain(warning) }
    }

    private func wait(from before: Service?) async throws {
        let edge: Service = try await Outage.outlast(invocation.console) { try await client.service(EdgeService.name) }
        try await ServiceWait.run(edge.id, name: EdgeService.name, from: before, invocation)
    }
}
