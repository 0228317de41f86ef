import APITypes
import SwarmCore
import SwarmModel

/// The service that `swarmctl edge enable` creates.
enum EdgeSpec {
    static let image: String = ShippedImage.edge
    private static let metricsPrefix: String = "TRAEFIK_METRICS_PROMETHEUS"
    /// Traefik's own buckets begin at 100 ms.
    private static let metrics: [String] = [
        metricsPrefix + "_ENTRYPOINT=ready", metricsPrefix + "_BUCKETS=0.005,0.025,0.1,0.25,0.5,1,2.5,10",
    ]

    static func make(network: ObjectID, password: String) throws(SwarmError) -> ServiceSpec {
        var flags: ParsedFlags = ParsedFlags()
        let settings: KeyValuePairs<String, String> = [
            "name": EdgeService.name, "mode": "global", "network": network, "publish": "80:80", "publish": "443:443",
            // A node then needs no other to accept a connection.
            "lb-policy": "prefer-local",
            "ready-http": "\(EdgeService.readyPort)\(EdgeService.readyPath)", "ready-failures": "5",
            "update-order": "start-first", "update-failure-action": "rollback", "rollback-order": "start-first",
            "restart-delay": "1s", "stop-grace-period": "15s",
            // These satisfy the admission level `restricted`.
            "user": "65532:65532", "cap-drop": "ALL", "sysctl": "net.ipv4.ip_unprivileged_port_start=0",
            "read-only": "true", "mount": "type=tmpfs,dst=/tmp,tmpfs-size=256m,tmpfs-mode=1777",
        ]
        for (name, value) in settings { flags.set(name, value) }
        for entry in variables(password: password).map({ "TRAEFIK_\($0)=\($1)" }).sorted() { flags.set("env", entry) }
        return try ServiceCreation(flags: flags, arguments: [image]).spec()
    }

    /// A config or secret replaces the one at its target, so that the same flags can be given again.
    static func applying(_ change: ServiceChange, to old: ServiceSpec) throws(SwarmError) -> ServiceSpec {
        let added: ContainerSpec? = try change.apply(to: ServiceSpec()).taskTemplate.containerSpec
        let configs: [String?] = added?.configs?.map(\.file?.name) ?? []
        let secrets: [String?] = added?.secrets?.map(\.file?.name) ?? []
        var spec: ServiceSpec = old
        spec.taskTemplate.containerSpec?.configs?.removeAll { configs.contains($0.file?.name) }
        spec.taskTemplate.containerSpec?.secrets?.removeAll { secrets.contains($0.file?.name) }
        return try change.apply(to: spec)
    }

    /// Each value may be a list, as a CDN publishes it.
    static func proxies(_ values: [String]) throws -> [String] {
        let items: [Substring] = values.flatMap { $0.split { $0 == "," || $0.isWhitespace } }
        guard items.count <= 1024 else { throw CommandFailure("--trusted-proxy takes at most 1024 subnets") }
        return try items.map { item in
            guard let subnet = IPSubnet(String(item)) else {
                throw CommandFailure(
                    "invalid --trusted-proxy \(item.debugDescription): give an address, or a subnet like 10.0.0.0/8"
                )
            }
            return subnet.description
        }
    }

    /// The order of the variables stays, so that repeating the command replaces no task.
    static func trust(_ proxies: [String], in spec: inout ServiceSpec) {
        let old: [String] = spec.taskTemplate.containerSpec?.env ?? []
        let added: [String] =
            proxies.isEmpty ? [] : EdgeService.trustVariables.map { "\($0)=\(proxies.joined(separator: ","))" }
        let new: [String] = old.filter { !EdgeService.trustVariables.contains($0.keyAndValue.0) } + added
        if Set(new) != Set(old) { spec.taskTemplate.containerSpec?.env = new.sorted() }
    }

    /// Whether the user has set up Traefik's metrics in another way.
    static func hasOwnMetrics(_ spec: ServiceSpec) -> Bool {
        let variables: [String] = spec.taskTemplate.containerSpec?.env ?? []
        return !variables.contains(metrics[0]) && variables.contains { $0.hasPrefix(metricsPrefix) }
    }

    /// Serves the metrics on the task's loopback interface, and asks for them to be scraped.
    static func setMetrics(_ isOn: Bool, in spec: inout ServiceSpec) throws {
        guard !hasOwnMetrics(spec) else {
            throw CommandFailure(
                "--metrics cannot be used: the edge has its own \(metricsPrefix) variables. To have those metrics "
                    + "scraped, run `swarmctl service update --label-add \(ScrapeLabels.port)=PORT edge`")
        }
        var labels: [String: String] = spec.labels ?? [:]
        labels[ScrapeLabels.port] = isOn ? String(EdgeService.readyPort) : nil
        spec.labels = labels
        let old: [String] = spec.taskTemplate.containerSpec?.env ?? []
        guard isOn != old.contains(metrics[0]) else { return }
        spec.taskTemplate.containerSpec?.env =
            isOn ? (old + metrics).sorted() : old.filter { !$0.hasPrefix(metricsPrefix) }
    }

    static func warnings(about spec: ServiceSpec) -> [String] {
        let names: [String] = (spec.taskTemplate.containerSpec?.env ?? []).map(\.keyAndValue.0)
        guard names.contains(EdgeService.trustVariables[0]),
            names.contains(where: { $0.hasPrefix("TRAEFIK_PROVIDERS_FILE") })
        else { return [] }
        return [
            "Warning: a trusted proxy's requests to port 80 reach only the routers in labels, and pass by those in the "
                + "file of routes. Let the proxy connect to port 443"
        ]
    }

    private static func variables(password: String) -> [String: String] {
        let provider: String = "127.0.0.1:\(EdgeService.providerPort)"
        return [
            "GLOBAL_CHECKNEWVERSION": "false", "GLOBAL_SENDANONYMOUSUSAGE": "false", "LOG_LEVEL": "INFO",
            "LOG_NOCOLOR": "true", "ACCESSLOG": "true", "PING_MANUALROUTING": "true",
            // It has no route from outside. swarmd reads the state of the routers there.
            "API_INSECURE": "false",
            "ENTRYPOINTS_HTTP_ADDRESS": ":80", "ENTRYPOINTS_HTTP_HTTP_REDIRECTIONS_ENTRYPOINT_TO": "https",
            "ENTRYPOINTS_HTTP_HTTP_REDIRECTIONS_ENTRYPOINT_PRIORITY": String(EdgeService.redirectPriority),
            "ENTRYPOINTS_HTTPS_ADDRESS": ":443", "ENTRYPOINTS_HTTPS_ASDEFAULT": "true",
            "ENTRYPOINTS_HTTPS_HTTP_TLS": "true",
            // Busy connections then end with a response while the task drains.
            "ENTRYPOINTS_HTTPS_TRANSPORT_KEEPALIVEMAXTIME": "10s",
            // For a whole request with its body. Traefik's default is a minute.
            "ENTRYPOINTS_HTTPS_TRANSPORT_RESPONDINGTIMEOUTS_READTIMEOUT": "1h",
            "ENTRYPOINTS_READY_ADDRESS": "127.0.0.1:\(EdgeService.readyPort)",
            "ENTRYPOINTS_READY_OBSERVABILITY_ACCESSLOGS": "false",
            "SERVERSTRANSPORT_FORWARDINGTIMEOUTS_DIALTIMEOUT": "5s",
            // swarmd holds each poll until something changes, so short intervals cost nothing.
            "PROVIDERS_PROVIDERSTHROTTLEDURATION": "100ms", "PROVIDERS_SWARM_REFRESHSECONDS": "100ms",
            "PROVIDERS_HTTP_POLLINTERVAL": "500ms", "PROVIDERS_HTTP_POLLTIMEOUT": "90s",
            "PROVIDERS_HTTP_ENDPOINT":
                "http://\(EdgeService.name):\(password)@\(provider)\(EdgeService.certificatesPath)",
            "PROVIDERS_SWARM_ENDPOINT": "tcp://" + provider, "PROVIDERS_SWARM_USERNAME": EdgeService.name,
            "PROVIDERS_SWARM_PASSWORD": password,
            // Matches no request.
            "PROVIDERS_SWARM_DEFAULTRULE": "ClientIP(`0.0.0.0/32`)",
        ]
    }
}
