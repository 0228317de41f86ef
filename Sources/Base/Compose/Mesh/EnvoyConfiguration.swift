import SwarmCore
import SwarmModel

/// The configuration of one service's proxy. Any change to its text restarts deployed proxies at their next deployment.
struct EnvoyConfiguration {
    let member: MeshStack.Member
    let stack: String
    let servers: [MeshServer]

    private static let fault: String = "extensions.filters.http.fault.v3.HTTPFault"
    /// An abstract socket, which only the task's own network namespace reaches.
    private static let admin: JSONValue = ["pipe": ["path": "@envoy-admin"]]
    /// A request fails if the server closes an idle connection just then, so the proxy closes first.
    private static let whileBusy: JSONValue = ["idle_timeout": "1s"]
    /// The swarm balances and drains connections, so none may carry new requests for long.
    private static let briefly: JSONValue = ["max_connection_duration": "1s", "max_requests_per_connection": 200]

    private var mesh: MeshSettings { member.mesh }

    var bootstrap: JSONValue {
        let runtime: JSONValue = [
            "re2.max_program_size.error_level": 1000, "tracing.opentelemetry.flush_interval_ms": 1000,
            "tracing.opentelemetry.min_flush_spans": 100,
        ]
        let limit: JSONValue = Envoy.plugin(
            "envoy.resource_monitors.global_downstream_max_connections",
            "extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig",
            ["max_active_downstream_connections": Envoy.connectionsMax])
        let listeners: [JSONValue] = mesh.port == nil ? [outbound, metrics] : [inbound, outbound, metrics]
        return [
            "admin": ["address": Self.admin],
            "layered_runtime": ["layers": [["name": "static", "static_layer": runtime]]],
            "overload_manager": ["resource_monitors": [limit]],
            // Each host outside the mesh would add its own series.
            "stats_config": ["stats_matcher": ["exclusion_list": ["patterns": [["prefix": "cluster.DFPCluster"]]]]],
            "static_resources": [
                "listeners": .array(listeners), "clusters": .array(ownClusters + servers.map(cluster)),
            ],
        ]
    }

    // MARK: Listeners

    private func manager(_ name: String, hosts: [JSONValue], filters: [JSONValue] = []) -> JSONValue {
        let router: JSONValue = Envoy.plugin(
            "router", "extensions.filters.http.router.v3.Router", ["suppress_envoy_headers": true])
        return [
            "stat_prefix": .string(name), "route_config": ["virtual_hosts": .array(hosts)],
            "http_filters": .array(filters + [router]), "stream_idle_timeout": "0s", "request_headers_timeout": "60s",
            "server_header_transformation": "PASS_THROUGH", "upgrade_configs": [["upgrade_type": "websocket"]],
            "http_protocol_options": ["allow_absolute_url": true, "accept_http_10": true],
        ]
    }

    private func listener(_ manager: JSONValue, at address: JSONValue, tls: JSONValue? = nil) -> JSONValue {
        let type: String = "extensions.filters.network.http_connection_manager.v3.HttpConnectionManager"
        var chain: JSONValue = ["filters": [Envoy.plugin("http", type, manager)]]
        if let tls {
            chain["transport_socket"] = Envoy.plugin(
                "tls", "extensions.transport_sockets.tls.v3.DownstreamTlsContext", tls)
            chain["transport_socket_connect_timeout"] = "10s"
        }
        return ["name": manager["stat_prefix"] ?? "", "address": address, "filter_chains": [chain]]
    }

    private func host(_ name: String, domains: [String] = ["*"], _ routes: [JSONValue]) -> JSONValue {
        ["name": .string(name), "domains": .array(domains.map(JSONValue.string)), "routes": .array(routes)]
    }

    private func everything(to cluster: String) -> JSONValue {
        ["match": ["prefix": "/"], "route": Envoy.forward(to: cluster)]
    }

    private var metrics: JSONValue {
        let routes: [JSONValue] = [
            ["match": ["path": "/stats/prometheus"], "route": ["cluster": "admin"]],
            ["match": ["path": "/ready"], "direct_response": ["status": 200]],
        ]
        return listener(
            manager("metrics", hosts: [host("metrics", routes)]),
            at: Envoy.address("127.0.0.1", MeshSettings.metricsPort))
    }

    private var tracing: JSONValue? {
        guard let target = mesh.tracing else { return nil }
        var exporter: JSONValue = ["service_name": .string("\(stack)_\(member.key)")]
        if let path = target.path {
            let url: String = "http://\(MeshServer.host(target.host)):\(target.port)\(path)"
            exporter["http_service"] = ["http_uri": ["uri": .string(url), "cluster": "tracing", "timeout": "5s"]]
        } else {
            exporter["grpc_service"] = ["envoy_grpc": ["cluster_name": "tracing"], "timeout": "5s"]
        }
        // Envoy's own sampling would overrule the caller's traceparent.
        let samplers: String = "extensions.tracers.opentelemetry.samplers.v3."
        let share: JSONValue = Envoy.plugin(
            "share", samplers + "TraceIdRatioBasedSamplerConfig", ["sampling_percentage": Envoy.fraction(target.share)])
        exporter["sampler"] = Envoy.plugin("parent", samplers + "ParentBasedSamplerConfig", ["wrapped_sampler": share])
        return [
            "provider": Envoy.plugin("envoy.tracers.opentelemetry", "config.trace.v3.OpenTelemetryConfig", exporter)
        ]
    }

    // MARK: Calls to the service

    private var inbound: JSONValue {
        let rules: JSONValue = Envoy.plugin(
            "allow", "extensions.filters.http.rbac.v3.RBAC", ["rules": ["action": "ALLOW", "policies": policies]])
        var http: JSONValue = manager(
            "inbound", hosts: [host("application", [everything(to: "application")])], filters: [rules])
        http["forward_client_cert_details"] = "SANITIZE_SET"
        http["set_current_client_cert_details"] = ["uri": true]
        http["tracing"] = tracing
        let tls: JSONValue = [
            "common_tls_context": Envoy.tls(peer: Envoy.identity(.anybody, in: stack)),
            "require_client_certificate": true, "disable_stateless_session_resumption": true,
        ]
        var result: JSONValue = listener(http, at: Envoy.address("0.0.0.0", MeshSettings.inboundPort), tls: tls)
        result["traffic_direction"] = "INBOUND"
        return result
    }

    private var policies: JSONValue {
        guard let grants = mesh.allow else {
            return ["default": policy(for: [member.hasOwnList ? .anybody : .stack(.own)], paths: [], methods: [])]
        }
        return .object(
            grants.enumerated().map { index, grant in
                JSONMember(
                    "allow-\(index)",
                    policy(for: grant.callers.map(\.source), paths: grant.paths, methods: grant.methods))
            })
    }

    private func policy(for callers: [AllowRule.Source], paths: [String], methods: [String]) -> JSONValue {
        func either(_ rules: [JSONValue]) -> JSONValue { ["or_rules": ["rules": .array(rules)]] }
        func path(_ kind: String, _ value: JSONValue) -> JSONValue { ["url_path": ["path": [kind: value]]] }
        var conditions: [JSONValue] = [["any": true]]
        if !paths.isEmpty {
            let rules: [JSONValue] = paths.flatMap { (text: String) -> [JSONValue] in
                if let prefix = Envoy.prefix(of: text) { return [path("prefix", .string(prefix))] }
                return [path("exact", .string(text)), path("prefix", .string(text + "/"))]
            }
            // Servers differ in which spellings of /.. they resolve, so none of them matches.
            let upwards: JSONValue = path("safe_regex", ["regex": #"(?i)\C*(/|\\|%2f|%5c)(\.|%2e){2}\C*"#])
            conditions += [either(rules), ["not_rule": upwards]]
        }
        if !methods.isEmpty { conditions.append(either(methods.map { ["header": Envoy.header(":method", is: $0)] })) }
        let principals: [JSONValue] = callers.map {
            ["authenticated": ["principal_name": Envoy.identity($0, in: stack)]]
        }
        return ["principals": .array(principals), "permissions": [["and_rules": ["rules": .array(conditions)]]]]
    }

    // MARK: The service's calls

    private var outbound: JSONValue {
        var hosts: [JSONValue] = servers.filter { !$0.hosts.isEmpty }.map { server in
            let ports: Set<String> = ["", ":80", server.port.map { ":\($0)" } ?? ":*"]
            let own: [JSONValue] = mesh.routes.filter { $0.service.text == server.reference }.map(route)
            // WebSocket and gRPC clients ask for a tunnel. It leads back to this listener, which routes what is inside.
            return host(
                server.name, domains: server.hosts.flatMap { name in ports.sorted().map { name + $0 } },
                [tunnel(to: "tunnel")] + own + [everything(to: server.name)])
        }
        hosts.append(host("outside", [tunnel(to: "outside"), everything(to: "outside")]))
        let lookup: JSONValue = Envoy.plugin(
            "outside", "extensions.filters.http.dynamic_forward_proxy.v3.FilterConfig",
            ["sub_cluster_config": ["cluster_init_timeout": "10s"]])
        var http: JSONValue = manager("outbound", hosts: hosts, filters: [Envoy.plugin("fault", Self.fault), lookup])
        http["tracing"] = tracing
        var result: JSONValue = listener(http, at: Envoy.address("127.0.0.1", MeshSettings.outboundPort))
        result["traffic_direction"] = "OUTBOUND"
        return result
    }

    private func tunnel(to cluster: String) -> JSONValue {
        let upgrade: JSONValue = ["upgrade_type": "CONNECT", "connect_config": [:]]
        return [
            "match": ["connect_matcher": [:]],
            "route": ["cluster": .string(cluster), "timeout": "0s", "upgrade_configs": [upgrade]],
        ]
    }

    private func route(_ route: MeshSettings.Route) -> JSONValue {
        func name(_ service: MeshSettings.Field) -> JSONValue {
            .string(servers.first { $0.reference == service.text }?.name ?? "")
        }
        let prefix: String? = Envoy.prefix(of: route.path)
        var match: JSONValue = ["headers": .array(route.headers.map { Envoy.header($0.name, is: $0.value) })]
        match[prefix == nil ? "path_separated_prefix" : "prefix"] = .string(prefix ?? route.path)
        let weights: [JSONValue] = route.destinations.map { ["name": name($0.service), "weight": .integer($0.weight)] }
        var action: JSONValue = Envoy.forward(to: "")
        action["cluster"] = nil
        action["weighted_clusters"] = ["clusters": .array(weights)]
        if let (service, share) = route.mirror {
            let mirror: JSONValue = [
                "cluster": name(service), "runtime_fraction": ["default_value": Envoy.fraction(share)],
                "disable_shadow_host_suffix_append": true,
            ]
            action["request_mirror_policies"] = [mirror]
        }
        var faults: JSONValue = [:]
        if let (nanoseconds, share) = route.delay {
            let seconds: Double = Double(nanoseconds / 1_000_000) / 1000
            faults["delay"] = ["fixed_delay": .string("\(seconds)s"), "percentage": Envoy.fraction(share)]
        }
        if let (code, share) = route.status {
            faults["abort"] = ["http_status": .integer(code), "percentage": Envoy.fraction(share)]
        }
        return ["match": match, "route": action, "typed_per_filter_config": ["fault": Envoy.typed(Self.fault, faults)]]
    }

    // MARK: Clusters

    private func cluster(of server: MeshServer) -> JSONValue {
        var cluster: JSONValue = Envoy.cluster(
            server.name, at: Envoy.address(server.name, MeshSettings.inboundPort), reuse: Self.briefly)
        let peer: JSONValue = Envoy.identity(.service(server.key, in: .own), in: server.stack)
        cluster["transport_socket"] = Envoy.plugin(
            "tls", "extensions.transport_sockets.tls.v3.UpstreamTlsContext",
            ["common_tls_context": Envoy.tls(peer: peer)])
        return Envoy.resolving(cluster, hasOneAddress: server.hasVirtualIP)
    }

    /// Unlike those of servers, their names have no underscore.
    private var ownClusters: [JSONValue] {
        var outside: JSONValue = Envoy.cluster("outside", at: nil, reuse: Self.briefly)
        outside["lb_policy"] = "CLUSTER_PROVIDED"
        outside["dns_lookup_family"] = "V4_PREFERRED"
        outside["cluster_type"] = Envoy.plugin(
            "envoy.clusters.dynamic_forward_proxy", "extensions.clusters.dynamic_forward_proxy.v3.ClusterConfig",
            ["sub_clusters_config": ["lb_policy": "ROUND_ROBIN"], "allow_insecure_cluster_options": true])
        var clusters: [JSONValue] = [
            outside, Envoy.cluster("admin", at: Self.admin, reuse: Self.whileBusy),
            Envoy.cluster("tunnel", at: Envoy.address("127.0.0.1", MeshSettings.outboundPort), reuse: Self.whileBusy),
        ]
        if let port = mesh.port {
            clusters.append(Envoy.cluster("application", at: Envoy.address("127.0.0.1", port), reuse: Self.whileBusy))
        }
        if let target = mesh.tracing {
            let address: JSONValue = Envoy.address(target.host, target.port)
            var collector: JSONValue = Envoy.resolving(
                Envoy.cluster("tracing", at: address, reuse: Self.briefly, isGRPC: target.path == nil))
            collector["wait_for_warm_on_init"] = false
            clusters.append(collector)
        }
        return clusters
    }
}
