import SwarmCore
import SwarmModel

/// Pieces of Envoy's configuration. A user's text goes only into fields that Envoy takes literally.
enum Envoy {
    static func typed(_ type: String, _ body: JSONValue) -> JSONValue {
        .object([JSONMember("@type", .string("type.googleapis.com/envoy." + type))] + body.members)
    }

    static func plugin(_ name: String, _ type: String, _ body: JSONValue = [:]) -> JSONValue {
        ["name": .string(name), "typed_config": typed(type, body)]
    }

    static func address(_ host: String, _ port: UInt16) -> JSONValue {
        ["socket_address": ["address": .string(host), "port_value": .integer(port)]]
    }

    static func fraction(_ share: Share) -> JSONValue {
        ["numerator": .integer(share.hundredths), "denominator": "TEN_THOUSAND"]
    }

    static func header(_ name: String, is value: String) -> JSONValue {
        ["name": .string(name), "string_match": ["exact": .string(value)]]
    }

    /// What a path must begin with. Nil if it stands for itself and what lies below it.
    static func prefix(of path: String) -> String? {
        path.hasSuffix("*") ? String(path.dropLast()) : path.hasSuffix("/") ? path : nil
    }

    /// Matches SPIFFE names. The cluster's ID is left open, because only this swarm's roots are trusted.
    static func identity(_ source: AllowRule.Source, in own: String) -> JSONValue {
        func literal(_ name: String) -> String { name.replacing(".", with: "[.]") }
        func folder(_ stack: AllowRule.Stack) -> String {
            switch stack {
            case .own: "stack/\(literal(own))/service/"
            case .named(let name): "stack/\(literal(name))/service/"
            case .unstacked: "service/"
            }
        }
        let path: String =
            switch source {
            case .anybody: ".+"
            case .stack(let stack): folder(stack) + "[^/]+"
            case .service(let name, let stack): folder(stack) + literal(name)
            }
        return ["safe_regex": ["regex": .string("spiffe://[^/]+/" + path)]]
    }

    /// Mutual TLS with a peer that has this identity.
    static func tls(peer: JSONValue) -> JSONValue {
        [
            "tls_params": ["tls_minimum_protocol_version": "TLSv1_3", "tls_maximum_protocol_version": "TLSv1_3"],
            "tls_certificate_sds_secret_configs": [EnvoySecret.certificate.reference],
            "combined_validation_context": [
                "default_validation_context": [
                    "match_typed_subject_alt_names": [["san_type": "URI", "matcher": peer]]
                ],
                "validation_context_sds_secret_config": EnvoySecret.roots.reference,
            ],
        ]
    }

    /// Repeats only requests that were not sent, and lets a response take any time.
    static func forward(to cluster: String) -> JSONValue {
        [
            "cluster": .string(cluster), "timeout": "0s",
            "retry_policy": [
                "retry_on": "connect-failure,refused-stream,reset-before-request", "num_retries": 3,
                "retry_back_off": ["base_interval": "0.1s"],
            ],
        ]
    }

    static let connectionsMax: JSONValue = 50_000

    /// Keeps the caller's version of HTTP unless `isGRPC`.
    static func cluster(_ name: String, at address: JSONValue?, reuse: JSONValue, isGRPC: Bool = false) -> JSONValue {
        var options: JSONValue = ["common_http_protocol_options": reuse]
        if isGRPC {
            options["explicit_http_config"] = ["http2_protocol_options": [:]]
        } else {
            options["use_downstream_protocol_config"] = ["http_protocol_options": [:], "http2_protocol_options": [:]]
        }
        let type: String = "extensions.upstreams.http.v3.HttpProtocolOptions"
        let limits: JSONValue = [
            "max_connections": connectionsMax, "max_pending_requests": connectionsMax, "max_requests": connectionsMax,
            "max_retries": connectionsMax,
        ]
        var cluster: JSONValue = [
            "name": .string(name), "connect_timeout": "3s", "circuit_breakers": ["thresholds": [limits]],
            "typed_extension_protocol_options": ["envoy.\(type)": typed(type, options)],
        ]
        if let address {
            cluster["load_assignment"] = [
                "cluster_name": .string(name), "endpoints": [["lb_endpoints": [["endpoint": ["address": address]]]]],
            ]
        }
        return cluster
    }

    /// Looks the cluster's host up, and does so often while it has no address.
    static func resolving(_ cluster: JSONValue, hasOneAddress: Bool = true) -> JSONValue {
        var cluster: JSONValue = cluster
        cluster["cluster_type"] = plugin(
            "envoy.cluster.dns", "extensions.clusters.dns.v3.DnsCluster",
            [
                "dns_lookup_family": "V4_ONLY", "all_addresses_in_single_endpoint": .bool(hasOneAddress),
                "dns_refresh_rate": hasOneAddress ? "5s" : "1s",
                "dns_failure_refresh_rate": ["base_interval": "0.1s", "max_interval": "0.5s"],
            ])
        cluster["upstream_connection_options"] = [
            "tcp_keepalive": ["keepalive_time": 15, "keepalive_interval": 5, "keepalive_probes": 3]
        ]
        return cluster
    }
}
