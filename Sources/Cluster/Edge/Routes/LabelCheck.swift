import Admission
import SwarmModel

/// The common reasons for which Traefik drops a route. Only Traefik itself knows all the fields that it accepts.
struct LabelCheck {
    private static let routerFields: Set<Substring> = [
        "entrypoints", "middlewares", "observability", "priority", "respondingtimeouts", "rule", "rulesyntax",
        "service", "tls",
    ]

    /// Far more than a review reports. References times their routers could be millions.
    private static let maximumProblems: Int = 100

    let labels: RouteLabels
    let entryPoints: EntryPoints

    /// `isDefined` says whether another service defines an object.
    func problems(isDefined: (RouteLabels.Object) -> Bool) -> [RouteProblem] {
        var found: [RouteProblem] = labels.malformedKeys.map {
            RouteProblem(.allRoutes, "Traefik cannot read the key of the label \($0)", "correct it")
        }
        found += labels.settings.compactMap(problem(of:))
        let own: Set<RouteLabels.Object> = labels.objects
        for setting in labels.settings {
            for object in setting.references where !own.contains(object) && found.count < Self.maximumProblems {
                let isFromFile: Bool = object.name.hasSuffix("@file")
                guard object.name.contains("@") ? isFromFile && !entryPoints.hasFile : !isDefined(object) else {
                    continue
                }
                let text: String =
                    "\(Self.subject(setting.object)) names the \(object.kind.noun) \(object.name), which does not exist"
                let remedy: String =
                    isFromFile
                    ? "the edge has no file of routes, so define it in labels"
                    : "correct the name, or deploy the service that defines it"
                found += extents(of: setting.object).map { RouteProblem($0, text, remedy) }
            }
        }
        let routers: [RouteLabels.Object] = labels.objects(.router)
        let isServed: Bool = routers.contains { entryPoints.of($0, in: labels) != ["http"] }
        let services: [String: [RouteLabels.Object]] = Dictionary(grouping: labels.objects(.service), by: \.transport)
        for router in routers {
            found += problems(ofRouter: router, isServed: isServed, services: services[router.transport]?.count ?? 0)
        }
        if !labels.settings.contains(where: {
            ["loadbalancer.server.port", "loadbalancer.server.url"].contains($0.field)
        }) {
            let text: String = "it needs the label traefik.http.services.NAME.loadbalancer.server.port"
            found.append(RouteProblem(.allRoutes, text, "give it the port on which the tasks listen"))
        }
        if entryPoints.trustsProxy, entryPoints.hasTLSOptions(labels) {
            let text: String = "it has tls.options, so a trusted proxy's requests to port 80 do not reach it"
            found.append(RouteProblem(.warning, text, "let the proxy connect to port 443"))
        }
        return found
    }

    /// The edge connects to the task, and not to a published port.
    func portWarnings(for spec: ServiceSpec) -> [RouteProblem] {
        let published: [PortConfig] = spec.endpointSpec?.ports ?? []
        return (RouteLabels.ports(of: spec) ?? []).compactMap { port in
            guard !published.contains(where: { TaskPort(targetOf: $0) == port }),
                let target = published.first(where: { $0.publishedPort == UInt32(port.number) })?.targetPort
            else { return nil }
            let text: String =
                "its loadbalancer.server.port \(port) is a published port, but the edge connects to tasks"
            return RouteProblem(.warning, text, "use the target port \(target)")
        }
    }

    private static func subject(_ object: RouteLabels.Object) -> String { "the \(object.kind.noun) \(object.name)" }

    /// The routers that fail with the object.
    private func extents(of object: RouteLabels.Object) -> [RouteProblem.Extent] {
        guard object.kind != .router else { return [.router(object.name)] }
        let users = labels.settings.filter { $0.object.kind == .router && $0.references.contains(object) }
        return users.isEmpty ? [.warning] : users.map { .router($0.object.name) }
    }

    private func problem(of setting: RouteLabels.Setting) -> RouteProblem? {
        let (subject, type): (String, Substring) = (Self.subject(setting.object), setting.field.prefix { $0 != "." })
        switch setting.object.kind {
        case .router where !Self.routerFields.contains(type):
            return RouteProblem(.allRoutes, "\(subject) has the unknown field \(setting.field)", "correct the label")
        case .router where setting.field == "priority" && Int(setting.value) == nil:
            return RouteProblem(.allRoutes, "\(subject) has a priority that is no whole number", "correct the label")
        case .middleware where !["plugin", "tap"].contains(type) && !RouteLabels.middlewareTypes.contains(type):
            return RouteProblem(.allRoutes, "\(subject) has the unknown type \(type)", "correct the label")
        case .service where setting.field == "loadbalancer.server.port" && UInt16(setting.value) ?? 0 == 0:
            let text: String = "\(subject) has the invalid port \(String(setting.value.prefix(40)).debugDescription)"
            return RouteProblem(.allRoutes, text, "give a number from 1 to 65535")
        default: return nil
        }
    }

    /// `isServed` says whether any router has another entry point than that of plain HTTP.
    private func problems(ofRouter router: RouteLabels.Object, isServed: Bool, services: Int) -> [RouteProblem] {
        var found: [RouteProblem] = []
        func add(_ text: String, _ remedy: String, isFatal: Bool = true) {
            found.append(
                RouteProblem(isFatal ? .router(router.name) : .warning, "\(Self.subject(router)) \(text)", remedy))
        }
        if let text = labels.setting("rule", of: router)?.value {
            let check = RuleCheck(
                isHTTP: router.transport == "http", isOld: entryPoints.usesOldSyntax(router, in: labels),
                hasTLS: labels.settings(of: router).contains { $0.field.hasPrefix("tls") })
            for mistake in check.mistakes(in: text) { add(mistake.text, mistake.remedy, isFatal: mistake.isFatal) }
        } else if router.transport != "udp" {
            add("has no rule", "add the label \(router.key("rule"))")
        }
        let points: [String] = entryPoints.of(router, in: labels)
        if let unknown = points.first(where: { !entryPoints.names.contains($0) }),
            labels.setting("entrypoints", of: router) != nil
        {
            let hasNone: Bool = entryPoints.names.isDisjoint(with: points)
            add(
                (hasNone ? "has no entry point of the edge, only " : "names the unknown entry point ") + unknown,
                "use https (websecure) or http (web), or remove the label", isFatal: hasNone)
        }
        if entryPoints.asksForPlainHTTP(router, in: labels) {
            if !entryPoints.servesPlainHTTP {
                add(
                    "asks for plain HTTP, which this edge redirects to HTTPS",
                    "to serve it, run `swarmctl edge enable --plain-http`", isFatal: !isServed)
            }
        } else if router.transport == "http", points == ["http"] {
            add("has TLS, but only the entry point of port 80", "use https (websecure)")
        }
        if labels.setting("service", of: router) == nil, services > 1 {
            add("could lead to several services", "add the label \(router.key("service"))")
        }
        return found
    }
}
