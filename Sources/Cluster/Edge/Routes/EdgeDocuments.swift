import APITypes
import SwarmCore

/// The fixed parts of what Traefik reads from its node, and the certificates.
package enum EdgeDocuments {
    package static let challengePath: String = "/.well-known/acme-challenge/"
    /// Of the challenges that Traefik forwards at one time. Anyone on the internet can send them.
    package static let maximumChallenges: Int = 64
    package static let networks: String = #"[{"Id":"edge","Name":"edge"}]"#

    /// Traefik answers here while it uses this version of the ``ServiceList``.
    package static func path(ofVersion version: UInt64) -> String { "/version/\(version)" }

    /// For Traefik's HTTP provider.
    package static func certificates(_ pairs: [String: KeyPair]) -> String {
        let list: [JSONValue] = pairs.values.sorted { ($0.notAfter, $0.fingerprint) > ($1.notAfter, $1.fingerprint) }
            .map { ["certFile": .string($0.chain), "keyFile": .string($0.key)] }
        let marker: JSONValue = ["middlewares": ["swarmd-certificates": ["replacePath": ["path": "/ping"]]]]
        return JSONValue([("http", marker)] + (list.isEmpty ? [] : [("tls", ["certificates": .array(list)])])).compact
    }

    /// The answer to an HTTP challenge (RFC 8555, section 8.3); nil if the text is no token.
    ///
    /// It proves nothing to any other account, so a node needs no list of the open orders.
    package static func challengeResponse(to token: String, thumbprint: String) -> String? {
        let isToken: Bool = token.isAlphanumeric(or: "-_")
        return isToken && (22...256).contains(token.count) ? "\(token).\(thumbprint)" : nil
    }

    /// The readiness route has a middleware that comes with the certificates, so it exists only once they do.
    static func ownService(version: UInt64) -> String {
        var labels: [String: String] = [
            "traefik.http.services.swarmd-challenge.loadbalancer.server.port": String(EdgeService.providerPort),
            "traefik.http.middlewares.swarmd-limit.inflightreq.amount": String(maximumChallenges),
            // The same for all requests.
            "traefik.http.middlewares.swarmd-limit.inflightreq.sourcecriterion.requestheadername": "X-Forwarded-Server",
        ]
        func router(_ name: String, on entryPoints: String, _ rule: String, _ middleware: String, _ service: String) {
            let fields: [String: String] = [
                "entrypoints": entryPoints, "rule": rule, "middlewares": middleware, "service": service,
                // The highest that Traefik allows.
                "priority": String(Int64.max - 1000),
            ]
            for (field, value) in fields { labels["traefik.http.routers.swarmd-\(name).\(field)"] = value }
        }
        let marker: String = "swarmd-certificates@http"
        router("ready", on: "ready,http", "Path(`\(EdgeService.readyPath)`)", marker, "ping@internal")
        router("version", on: "ready", "Path(`\(path(ofVersion: version))`)", marker, "ping@internal")
        router(
            "challenge", on: "http", "Method(`GET`) && PathPrefix(`\(challengePath)`)", "swarmd-limit",
            "swarmd-challenge")
        let lists: String = RouterStatus.transports.map { "Path(`\(RouterStatus.path($0))`)" }.joined(separator: "||")
        router("status", on: "ready", lists, "swarmd-limit", "api@internal")
        // Without a route, a trusted proxy would get status 418 from the redirection, which lets its requests pass.
        router("unknown", on: "http", "Header" + EntryPoints.forwardedTLS, "swarmd-unknown", "api@internal")
        labels["traefik.http.routers.swarmd-unknown.priority"] = String(EdgeService.redirectPriority + 1)
        labels["traefik.http.middlewares.swarmd-unknown.replacepath.path"] = "/unknown"
        return service("edge", number: 0, at: "127.0.0.1", labels)
    }

    static func service(_ name: String, number: Int, at address: String, _ labels: [String: String]) -> String {
        var all: [String: JSONValue] = labels.mapValues(JSONValue.string)
        all["traefik.swarm.lbswarm"] = "true"
        let service: JSONValue = [
            "ID": .string(String(number)),
            "Spec": [
                "Name": .string(RouteNames.reservedPrefix + name), "Labels": JSONValue(sorted: all),
                "EndpointSpec": ["Mode": "vip"],
            ],
            "Endpoint": ["VirtualIPs": [["NetworkID": "edge", "Addr": .string(address + "/32")]]],
        ]
        return service.compact
    }
}
