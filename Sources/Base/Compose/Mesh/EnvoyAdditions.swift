import SwarmCore

/// The settings by which a proxy passes what servers commonly accept, and explains what it refuses.
struct EnvoyAdditions {
    /// Envoy would hold log lines back for 10 s, and call `allow_custom_methods` unfinished at every start.
    static let arguments: [String] = ["--file-flush-interval-msec", "500", "--component-log-level", "misc:error"]
    private static let headerKibibytesMax: JSONValue = 1024
    private static let headersMax: JSONValue = 2000
    private static let clusterOptions: String = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions"

    /// The name of the proxy's service.
    let proxy: String

    func apply(to bootstrap: JSONValue) -> JSONValue {
        var result: JSONValue = bootstrap
        let resources: JSONValue = bootstrap["static_resources"] ?? [:]
        result["static_resources"]?["listeners"] = .array((resources["listeners"]?.elements ?? []).map(listener))
        result["static_resources"]?["clusters"] = .array((resources["clusters"]?.elements ?? []).map(cluster))
        return result
    }

    private func listener(_ listener: JSONValue) -> JSONValue {
        guard listener["traffic_direction"] != nil, var chain = listener["filter_chains"]?.elements.first,
            var filter = chain["filters"]?.elements.first, var manager = filter["typed_config"]
        else { return listener }
        manager["http_protocol_options"]?["allow_custom_methods"] = true
        manager["http_protocol_options"]?["enable_trailers"] = true
        manager["http_protocol_options"]?["ignore_http_11_upgrade"] = [Self.otherThanWebSocket]
        manager["max_request_headers_kb"] = Self.headerKibibytesMax
        manager["common_http_protocol_options"] = ["max_headers_count": Self.headersMax]
        manager["local_reply_config"] = ["mappers": explanations]
        manager["access_log"] = [Self.refusalLog]
        filter["typed_config"] = manager
        chain["filters"] = [filter]
        var result: JSONValue = listener
        result["filter_chains"] = [chain]
        return result
    }

    private func cluster(_ cluster: JSONValue) -> JSONValue {
        guard var options = cluster["typed_extension_protocol_options"]?[Self.clusterOptions] else { return cluster }
        options["common_http_protocol_options"]?["max_headers_count"] = Self.headersMax
        options["common_http_protocol_options"]?["max_response_headers_kb"] = Self.headerKibibytesMax
        options["use_downstream_protocol_config"]?["http_protocol_options"]?["enable_trailers"] = true
        var result: JSONValue = cluster
        result["typed_extension_protocol_options"]?[Self.clusterOptions] = options
        return result
    }

    /// These offers are removed, not passed on: after an upgrade to h2c or TLS, no rule would see further requests.
    /// RE2 has no negation, so it matches each other length, and each other letter in each place.
    private static var otherThanWebSocket: JSONValue {
        let letters: [String] = "websocket".enumerated().map { String(repeating: ".", count: $0) + "[^\($1)].*" }
        return ["safe_regex": ["regex": .string("(?i).{0,8}|.{10,}|" + letters.joined(separator: "|"))]]
    }

    // MARK: Refusals

    private static func condition(_ expression: String) -> JSONValue {
        let type: String = "extensions.access_loggers.filters.cel.v3.ExpressionFilter"
        return ["extension_filter": Envoy.plugin("condition", type, ["expression": .string(expression)])]
    }

    /// The first that matches applies. Only responses that the proxy makes itself get here.
    private var explanations: JSONValue {
        let reasons: [(condition: String, text: String)] = [
            (
                "response.code_details.startsWith('rbac_access_denied')",
                "access denied: no rule in the service's mesh.allow admits this method and path for "
                    + "%DOWNSTREAM_PEER_URI_SAN%"
            ),
            (
                "response.code_details == 'http1.invalid_url'",
                "invalid URL: if its host has an underscore, write a dash for a service in the mesh, "
                    + "or add the host to no_proxy"
            ),
            ("response.code >= 400", "%LOCAL_REPLY_BODY% (%RESPONSE_CODE_DETAILS%)"),
        ]
        // RFC 9209.
        let header: JSONValue = [
            "key": "proxy-status", "value": .string("\"\(proxy)\"; details=\"%RESPONSE_CODE_DETAILS%\""),
        ]
        return .array(
            reasons.map { reason -> JSONValue in
                let body: JSONValue = ["inline_string": .string("mesh proxy \(proxy): \(reason.text)\n")]
                return [
                    "filter": Self.condition(reason.condition), "headers_to_add": [["header": header]],
                    "body_format_override": ["text_format_source": body],
                ]
            })
    }

    /// It leaves out the query, which may hold a secret.
    private static var refusalLog: JSONValue {
        let line: String =
            "refused status=%RESPONSE_CODE% reason=%RESPONSE_CODE_DETAILS% method=%REQ(:METHOD):64% "
            + "host=%REQ(:AUTHORITY):256% path=%PATH(NQ:PATH):256% caller=%DOWNSTREAM_PEER_URI_SAN%\n"
        var log: JSONValue = Envoy.plugin(
            "refusals", "extensions.access_loggers.stream.v3.StdoutAccessLog",
            ["log_format": ["text_format_source": ["inline_string": .string(line)]]])
        log["filter"] = condition("response.code >= 400 && response.code_details != 'via_upstream'")
        return log
    }
}
