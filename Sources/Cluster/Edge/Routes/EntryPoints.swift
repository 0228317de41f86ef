import APITypes
import Admission
import SwarmModel

/// The entry points of the edge, and how a service's routers are fitted to them.
///
/// Port 80 has a router that redirects every request to HTTPS. A route is served there by a copy of its router with a
/// higher priority.
struct EntryPoints: Sendable, Equatable {
    /// The names in Traefik's own examples.
    private static let aliases: [String: String] = ["web": "http", "websecure": "https"]
    /// The priorities of each kind of copy have a range of this size.
    private static let band: Int = 1 << 40
    /// Traefik removes this header from the requests of all but trusted proxies, before it chooses a router.
    static let forwardedTLS: String = "Regexp(`X-Forwarded-Proto`,`^(https|wss)$`)"

    private(set) var names: Set<String> = []
    let servesPlainHTTP: Bool
    let trustsProxy: Bool
    /// Whether routes and middlewares can also come from a file.
    let hasFile: Bool
    let hasOldSyntax: Bool

    init(_ edge: ServiceSpec?, _ settings: EdgeSettings?) {
        var values: [String: String] = [:]
        for entry in edge?.taskTemplate.containerSpec?.env ?? [] {
            let name: Substring = entry.prefix { $0 != "=" }
            let value: String = entry[name.endIndex...].dropFirst().lowercased()
            values[name.uppercased()] = value.isEmpty ? nil : value
        }
        for parts in values.keys.map({ $0.split(separator: "_") })
        where parts.count == 4 && parts[1] == "ENTRYPOINTS" && parts[3] == "ADDRESS" {
            names.insert(parts[2].lowercased())
        }
        servesPlainHTTP = settings?.servesPlainHTTP == true
        trustsProxy = values[EdgeService.trustVariables[0]] != nil
        hasFile = values.keys.contains { $0.hasPrefix("TRAEFIK_PROVIDERS_FILE") }
        hasOldSyntax = values["TRAEFIK_CORE_DEFAULTRULESYNTAX"] == "v2"
    }

    /// Changes whenever ``adapt(_:_:)`` would give other labels.
    var key: String {
        [servesPlainHTTP, trustsProxy, hasOldSyntax, names.contains("web"), names.contains("websecure")]
            .map { $0 ? "1" : "0" }.joined()
    }

    func of(_ router: RouteLabels.Object, in labels: RouteLabels) -> [String] {
        let listed: [String] = labels.setting("entrypoints", of: router)?.listedValues ?? []
        return listed.isEmpty
            ? ["https"] : Set(listed.map { names.contains($0) ? $0 : Self.aliases[$0] ?? $0 }).sorted()
    }

    func asksForPlainHTTP(_ router: RouteLabels.Object, in labels: RouteLabels) -> Bool {
        router.transport == "http" && of(router, in: labels).contains("http")
            && !labels.settings(of: router).contains { $0.field.hasPrefix("tls") && $0.value.lowercased() != "false" }
    }

    func usesOldSyntax(_ router: RouteLabels.Object, in labels: RouteLabels) -> Bool {
        labels.setting("rulesyntax", of: router).map { $0.value == "v2" } ?? hasOldSyntax
    }

    /// The hosts that need a certificate.
    func secureHosts(in labels: RouteLabels) -> Set<String> {
        let rules: [RouteLabels.Setting] = labels.settings.filter {
            $0.isRule
                && !(servesPlainHTTP && asksForPlainHTTP($0.object, in: labels) && of($0.object, in: labels).count == 1)
        }
        return Set(rules.flatMap { RouterRule($0.value)?.hosts ?? [] })
    }

    /// The labels that Traefik gets.
    func adapt(_ written: [String: String], _ labels: RouteLabels) -> [String: String] {
        var result: [String: String] = written
        for setting in labels.settings where setting.field == "entrypoints" && !setting.listedValues.isEmpty {
            result[setting.key] = of(setting.object, in: labels).joined(separator: ",")
        }
        let isProxied: Bool = trustsProxy && !hasTLSOptions(labels)
        for rule in labels.settings where rule.isRule && rule.object.transport == "http" {
            let router: RouteLabels.Object = rule.object
            func copy(_ suffix: String, band: Int, rule text: String) {
                var twin: RouteLabels.Object = router
                twin.name = RouteNames.reservedPrefix + router.name + suffix
                for setting in labels.settings(of: router) where !setting.field.hasPrefix("tls") {
                    result[twin.key(setting.field)] = setting.value
                }
                // Traefik's default priority is the length of the rule.
                let own: Int? = labels.setting("priority", of: router).flatMap { Int($0.value) }
                let priority: Int = own.flatMap { $0 == 0 ? nil : $0 } ?? rule.value.utf8.count
                result[twin.key("priority")] = String(band * Self.band + max(min(priority, 1 << 38), -(1 << 38)))
                (result[twin.key("entrypoints")], result[twin.key("rule")]) = ("http", text)
            }
            if servesPlainHTTP, asksForPlainHTTP(router, in: labels) { copy("-plain", band: 1, rule: rule.value) }
            guard isProxied, of(router, in: labels).contains("https") else { continue }
            let matcher: String = usesOldSyntax(router, in: labels) ? "Headers" : "Header"
            copy("-proxied", band: 2, rule: "(\(rule.value)) && \(matcher)\(Self.forwardedTLS)")
        }
        return result
    }

    /// They may demand a client's certificate, which a request over plain HTTP would get around.
    func hasTLSOptions(_ labels: RouteLabels) -> Bool { labels.settings.contains { $0.field == "tls.options" } }
}
