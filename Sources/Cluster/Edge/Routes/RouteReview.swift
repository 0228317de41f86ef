import APITypes
package import Admission
package import Store
import SwarmCore
package import SwarmModel

/// Finds the routes that will not work, from the store alone. Deployments, verdicts and `edge ls` all ask here.
package struct RouteReview: Sendable {
    package struct Route: Sendable {
        package let router: String
        /// Such as `https://shop.example.com`, with the host if the edge needs a certificate for it.
        package let addresses: [(text: String, secureHost: String?)]
        /// Empty if the router leads to another service.
        package let ports: [TaskPort]
    }

    package struct Result: Sendable {
        package var routes: [Route] = []
        package var problems: [RouteProblem] = []

        package var failure: RouteProblem? { problems.first { $0.extent != .warning } }

        package func failure(of route: Route) -> RouteProblem? { problems.first { $0.breaks(route.router) } }
    }

    /// What takes a pass over all services.
    private struct Neighbours: Sendable {
        var defined: Set<RouteLabels.Object> = []
        var named: Set<RouteLabels.Object> = []
        /// The networks of the services that run a Traefik of their own.
        var proxyNetworks: Set<String> = []
    }

    private static let maximumProblems: Int = 10

    private let store: ObjectStore
    private let edge: Service?
    private let entryPoints: EntryPoints
    private let refusals: RouteRefusals
    private var cached: Neighbours?
    package private(set) var isEdgeServing: Bool = false

    package init(_ store: ObjectStore) {
        let (service, settings): (Service?, EdgeSettings?) = store.edge
        (self.store, edge, entryPoints) = (store, service, EntryPoints(service?.spec, settings))
        refusals = RouteRefusals(storedIn: store)
        store.forEachTask(ofService: service?.id ?? "") {
            if $0.isServing(on: store.nodes[$0.nodeID ?? ""]) { isEdgeServing = true }
        }
    }

    /// False if the service can change no route, and no review of any service.
    package static func dependsOn(_ spec: ServiceSpec) -> Bool {
        spec.name.lowercased() == EdgeService.name || runsTraefik(spec)
            || [spec.labels, spec.taskTemplate.containerSpec?.labels].contains {
                $0?.keys.contains(where: RouteLabels.isTraefik) == true
            }
    }

    /// The spec need not be stored yet.
    package mutating func review(_ spec: ServiceSpec) -> Result {
        let (own, misplaced) = (RouteLabels(spec.labels), RouteLabels(spec.taskTemplate.containerSpec?.labels))
        let all: [RouteLabels] = [own, misplaced].compactMap(\.self)
        guard let labels = all.first(where: { !$0.settings.isEmpty }) ?? all.first,
            all.first(where: \.hasSwitch)?.isEnabled != false,
            labels.hasSwitch || !labels.settings.isEmpty || !labels.malformedKeys.isEmpty || Self.hasFirstSyntax(spec)
        else { return Result() }
        let networks: Set<String> = networkIDs(of: spec)
        let isAttached: Bool = edge.map { !networkIDs(of: $0.spec).isDisjoint(with: networks) } == true
        // Those labels are for another Traefik, whose settings are unknown.
        if !isAttached, Self.runsTraefik(spec) || !neighbours().proxyNetworks.isDisjoint(with: networks) {
            return Result()
        }
        guard edge != nil else {
            let remedy: String = "run `swarmctl edge enable`, unless you run a Traefik of your own"
            return Result(problems: [RouteProblem(.warning, "it has Traefik labels, but the edge is disabled", remedy)])
        }
        var problems: [RouteProblem] = Self.placement(own, misplaced)
        if labels.settings.isEmpty, Self.hasFirstSyntax(spec) {
            let remedy: String = "write traefik.http.routers.* and traefik.http.services.* in their place"
            problems.insert(RouteProblem(.allRoutes, "its labels are for Traefik 1", remedy), at: 0)
        }
        if !isAttached {
            problems.append(RouteProblem(.allRoutes, "it is on no network of the edge", "add the network edge to it"))
        }
        var enforced: Service = Service(id: "", spec: spec)
        PolicySet(store).imposeRules(on: &enforced)
        if !EdgeService.mayConnect(to: ServiceSpec(labels: enforced.enforcedLabels)) {
            problems.append(RouteProblem(.allRoutes, "its allow.from needs the rule /edge", "add it"))
        }
        let check: LabelCheck = LabelCheck(labels: labels, entryPoints: entryPoints)
        problems += check.problems { neighbours().defined.contains($0) } + check.portWarnings(for: spec)
        if labels.settings.allSatisfy({ $0.object.kind == .service }), !entryPoints.hasFile,
            neighbours().named.isDisjoint(with: labels.objects)
        {
            let remedy: String = "add the label traefik.http.routers.NAME.rule=Host(`HOST`)"
            problems.append(RouteProblem(.allRoutes, "no router's rule leads to it", remedy))
        }
        if problems.allSatisfy({ $0.extent == .warning }), let text = refusals.text(for: spec) {
            let extent: RouteProblem.Extent = labels.objects(.router).count == 1 ? .allRoutes : .someRoutes
            problems.insert(RouteProblem(extent, text, "see `swarmctl service logs edge`"), at: 0)
        }
        return Result(routes: routes(in: labels), problems: Array(problems.prefix(Self.maximumProblems)))
    }

    /// Of a service that a change does not write, only the routes that cannot work are news.
    package mutating func findings(about spec: ServiceSpec, isWritten: Bool) -> [ChangeFinding] {
        review(spec).problems.filter { isWritten || $0.extent != .warning }.map { problem in
            let lead: String = problem.extent == .warning ? ": " : " has a route that will not work: "
            return ChangeFinding(
                .warning, isWritten ? .route : .keptRoute, service: spec.name,
                "service \(spec.name)\(lead)\(problem.text)", remedy: problem.remedy)
        }
    }

    private static func placement(_ own: RouteLabels?, _ misplaced: RouteLabels?) -> [RouteProblem] {
        let keys: Set<String> = Set(own?.settings.map(\.key) ?? [])
        if let misplaced, !misplaced.settings.allSatisfy({ keys.contains($0.key) }) || own?.hasSwitch != true {
            return [
                RouteProblem(
                    own?.isEnabled == true && !keys.isEmpty ? .warning : .allRoutes,
                    "it has Traefik labels on its containers, where the edge does not read them",
                    "move them from labels to deploy.labels, or use --label in place of --container-label")
            ]
        }
        guard own?.isEnabled != true else { return [] }
        return own?.hasSwitch == true
            ? [RouteProblem(.allRoutes, "the label traefik.enable must be true or false", "correct it")]
            : [RouteProblem(.allRoutes, "the edge ignores its Traefik labels", "add the label traefik.enable=true")]
    }

    private func routes(in labels: RouteLabels) -> [Route] {
        labels.objects(.router).map { router in
            let hosts: [String] =
                labels.setting("rule", of: router).flatMap { RouterRule($0.value) }?.hosts.sorted() ?? []
            let isPlain: Bool = entryPoints.asksForPlainHTTP(router, in: labels)
            var addresses: [(text: String, secureHost: String?)] = isPlain ? hosts.map { ("http://" + $0, nil) } : []
            if !isPlain || entryPoints.of(router, in: labels).count > 1 {
                addresses += hosts.map { ((router.transport == "http" ? "https://" : "tls://") + $0, $0) }
            }
            return Route(
                router: router.name, addresses: addresses.isEmpty ? [("router " + router.name, nil)] : addresses,
                ports: labels.ports(of: router))
        }
    }

    private func networkIDs(of spec: ServiceSpec) -> Set<String> {
        Set(spec.attachments.compactMap(\.target).map { store.networks.named($0)?.id ?? $0 })
    }

    private static func hasFirstSyntax(_ spec: ServiceSpec) -> Bool {
        [spec.labels, spec.taskTemplate.containerSpec?.labels].contains {
            $0?["traefik.frontend.rule"] != nil || $0?["traefik.port"] != nil
        }
    }

    private static func runsTraefik(_ spec: ServiceSpec) -> Bool {
        let name: Substring? = spec.taskTemplate.containerSpec?.image?.split(separator: "/").last
        return name?.hasPrefix("traefik") == true && !EdgeService.isEdge(spec)
    }

    private mutating func neighbours() -> Neighbours {
        if let cached { return cached }
        var found: Neighbours = Neighbours()
        store.services.forEach { service in
            if Self.runsTraefik(service.spec) { found.proxyNetworks.formUnion(networkIDs(of: service.spec)) }
            guard edge != nil, let labels = RouteLabels(service.spec.labels), labels.isEnabled == true else { return }
            found.defined.formUnion(labels.objects)
            found.named.formUnion(labels.settings.flatMap(\.references))
        }
        cached = found
        return found
    }
}
