import Store
import SwarmCore
import SwarmModel

/// Keeps a service's Traefik labels from reaching beyond its stack. Labels that it has already are not checked again.
struct RouteCheck {
    static let maximumHosts: Int = 250

    /// These read the proxy's files, take its memory, or connect to any address in its name.
    private static let proxyFields: [String] = [
        "basicauth.usersfile", "digestauth.usersfile", "forwardauth.tls.ca", "forwardauth.tls.cert",
        "forwardauth.tls.key", "ratelimit.redis", "buffering.mem", "loadbalancer.server.url", "loadbalancer.servers.",
        "loadbalancer.servers[",
    ]

    let store: ObjectStore
    let known: KnownStacks
    let owners: RouteOwners
    let stack: String?
    let isCallerLimited: Bool

    func violations(of spec: ServiceSpec, replacing old: ServiceSpec?) -> [Violation] {
        guard spec.labels != old?.labels, let labels = RouteLabels(spec.labels) else { return [] }
        let before: RouteLabels? = RouteLabels(old?.labels)
        var found: [Violation] = owners.violations(
            of: labels, replacing: before, service: spec.name, OwnershipRule(stack: stack, in: store),
            isCallerLimited: isCallerLimited)
        // Other callers deploy the proxy itself, with its own routes.
        guard isCallerLimited else { return found }
        func refuse(_ key: String, _ problem: String, _ remedy: String) {
            guard spec.labels?[key] != old?.labels?[key] else { return }
            found.append(Violation(.edgeRoute, "has the label \(quoted(key)), which \(problem)", remedy))
        }
        for key in labels.malformedKeys { refuse(key, "Traefik cannot read", "correct its key") }
        for key in labels.globalKeys { refuse(key, "applies to all routes", "remove it") }
        let nesting: Set<String> = Self.nestingChains(in: labels)
        for setting in labels.settings {
            if let (problem, remedy) = problem(of: setting, nesting: nesting) { refuse(setting.key, problem, remedy) }
        }
        if labels.hosts.count > before?.hosts.count ?? 0,
            owners.exceeds(Self.maximumHosts, adding: labels.hosts, to: stack)
        {
            found.append(Violation(.edgeRoute, "gives its stack over \(Self.maximumHosts) host names", "use fewer"))
        }
        return found
    }

    private func problem(of setting: RouteLabels.Setting, nesting: Set<String>) -> (String, String)? {
        let (field, value): (String, String) = (setting.field, setting.value)
        let type: Substring = field.prefix { $0 != "." }
        let isKnown: Bool =
            switch setting.object.kind {
            case .router: true
            case .service: type == "loadbalancer" && !field.contains("[")
            case .middleware: RouteLabels.middlewareTypes.contains(type) && !field.contains("[")
            }
        guard isKnown, setting.object.transport != "udp", !Self.proxyFields.contains(where: field.hasPrefix) else {
            return ("is unknown or reaches beyond its route", "correct or remove it")
        }
        for object in setting.references where object.name.contains("@") && object.name != "noop@internal" {
            if object.kind == .middleware, object.name.hasSuffix("@file") { continue }
            return ("names \(quoted(object.name)) of the proxy", "name one of this stack")
        }
        guard setting.references.count <= 32 else { return ("lists over 32 middlewares", "use fewer") }
        switch field {
        case "rule" where RouterRule(value)?.isLimitedToHosts != true:
            return ("is invalid or can match any host", "give each alternative a Host(`NAME`)")
        case "entrypoints" where setting.listedValues.contains(where: ["ready", "traefik"].contains):
            return ("names an internal entry point", "remove it")
        case "forwardauth.address" where !isOwnService(url: value):
            return ("calls a server outside the stack", "write http://\(stack ?? "")_SERVICE:PORT/PATH")
        case "chain.middlewares" where nesting.contains(setting.key):
            return ("may nest chains", "have at most 32, of this service's other middlewares")
        // Traefik pastes these into the server's URL.
        case "loadbalancer.server.port" where UInt16(value) == nil: return ("is not a port", "give a number")
        case "loadbalancer.server.scheme", "loadbalancer.healthcheck.scheme":
            return ["http", "https", "h2c"].contains(value) ? nil : ("is not a scheme", "use http, https or h2c")
        case "loadbalancer.healthcheck.path" where !value.hasPrefix("/") || value.hasPrefix("//"):
            return ("is not a path", "begin it with one slash")
        case "loadbalancer.healthcheck.interval", "loadbalancer.healthcheck.unhealthyinterval":
            let nanoseconds: Int64? = try? GoDuration.parse(UInt(value) == nil ? value : value + "s")
            return nanoseconds ?? 0 >= 1_000_000_000 ? nil : ("is not a second or more", "raise it")
        default: return nil
        }
    }

    /// The keys of the chains that may nest. Chains of chains can grow exponentially.
    private static func nestingChains(in labels: RouteLabels) -> Set<String> {
        let chains: [RouteLabels.Setting] = labels.settings.filter { $0.field == "chain.middlewares" }
        let named: Set<RouteLabels.Object> = Set(chains.flatMap(\.references))
        let plain: Set<RouteLabels.Object> = labels.objects.subtracting(chains.map(\.object))
        let nesting: [RouteLabels.Setting] = chains.filter { chain in
            chains.count > 32 || named.contains(chain.object)
                || !chain.references.allSatisfy { $0.name.contains("@") || plain.contains($0) }
        }
        return Set(nesting.map(\.key))
    }

    private func isOwnService(url: String) -> Bool {
        guard let stack, URLParts(url).isWeb else { return false }
        let address: [Substring] = URLParts(url).authority.split(separator: ":")
        guard let host = address.first, address.allSatisfy({ $0.utf8.allSatisfy(isNameByte) }) else { return false }
        return host.hasPrefix(stack + "_") && !known.containsOwner(of: String(host), longerThan: stack.utf8.count)
    }
}
