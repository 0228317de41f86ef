import Diagnostics
import EngineHTTP
import LogGathering
import NIOCore
import NIOHTTP1
import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension EngineRoutes {
    func addServices(_ router: inout Router) {
        JobRoutes(node: node).add(to: &router)
        OneOffRoutes(node: node).add(to: &router)
        router.on(.GET, "/services", access: .viewer, stacks: .filtered, mayBlock: false) { try await listServices($0) }
        router.on(.GET, "/services/{id}", access: .viewer, stacks: .filtered, mayBlock: false) { request in
            var service = try await findService(request)
            if try request.strictFlag("insertDefaults") { service.spec = service.spec.withDefaults() }
            return try Self.json(DockerForm.of(service).shown(to: request.principal))
        }
        router.on(.POST, "/services/create", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let spec = try await request.decode(ServiceSpec.self)
            let auth = request.head.headers.first(name: "x-registry-auth")
            try await checkNetworks(of: spec, replacing: nil, for: request)
            guard
                case .created(let id, let warnings) = try await node.submit(
                    .createService(spec, registryAuth: auth), for: request)
            else { return Response(.internalServerError) }
            var answer: JSONValue = ["ID": .string(id)]
            if !warnings.isEmpty { answer["Warnings"] = .strings(warnings) }
            return try Self.json(answer, .created)
        }
        router.on(.POST, "/services/{id}/update", access: .deployer, stacks: .filtered, mayBlock: false) {
            try await updateService($0)
        }
        router.on(.DELETE, "/services/{id}", access: .deployer, stacks: .filtered, mayBlock: false) { request in
            let service = try await findService(request)
            _ = try await node.submit(.removeService(id: service.id), as: request.principal)
            return Response(.ok)
        }
        router.on(.GET, "/services/{id}/logs", access: .logs, stacks: .filtered) { request in
            let service = try await findService(request)
            return try logs(of: .service(service.id), service.spec.taskTemplate, request)
        }
    }

    private func checkNetworks(
        of spec: ServiceSpec, replacing old: ServiceSpec?, for request: Request
    ) async throws(SwarmError) {
        if request.principal.isLimited, !spec.networkTargets.isEmpty {
            try await visible(to: request).requireNetworks(of: spec, replacing: old)
        }
        try await refuseLocalNetworks(of: spec)
    }

    /// Managers know nothing of the networks that only this node has.
    private func refuseLocalNetworks(of spec: ServiceSpec) async throws(SwarmError) {
        let targets = spec.networkTargets
        guard !targets.isEmpty else { return }
        let (local, shared) = (await node.localNetworks(), await current().networks)
        for target in targets where PredefinedNetwork.name(target) == nil {
            guard shared[target] == nil, shared.named(target) == nil,
                let network = local.first(where: { $0.id == target || $0.name == target })
            else { continue }
            throw SwarmError(
                .permissionDenied,
                "The network \(network.name) cannot be used with services. Only networks scoped to the swarm can "
                    + "be used, such as those created with the overlay driver.")
        }
    }

    private func findService(_ request: Request) async throws(SwarmError) -> Service {
        try await visible(to: request).service(request.capture("id"))
    }

    private func listServices(_ request: Request) async throws -> Response {
        let filters = try request.filters(["id", "name", "label", "mode", "runtime"])
        let store = try await managed()
        let principal = request.principal
        let (kinds, runtimes, labels) = (filters["mode"], filters["runtime"], filters["label"] ?? [])
        let ids = store.services.ids.filter { id in
            guard Lookup.hasPrefix(id, filters["id"] ?? []) else { return false }
            var isMeant = false
            store.services.visit(id) { service in
                let (kind, runtime) = (service.spec.mode.kind, service.spec.taskTemplate.runtime ?? "container")
                guard kinds?.contains(kind) != false, runtimes?.contains(runtime) != false else { return }
                isMeant =
                    Lookup.hasPrefix(service.spec.name, filters["name"] ?? [])
                    && Lookup.matches(service.spec.labels, labels) && principal.owns(service.spec.labels)
            }
            return isMeant
        }
        let judge = try request.strictFlag("status") ? ServiceJudge(store, at: node.now()) : nil
        let listed = ListedServices(store: store, judge: judge, redacts: !principal.seesValues)
        return try ListAnswer.response(ids, listed)
    }

    private func updateService(_ request: Request) async throws -> Response {
        let service = try await findService(request)
        let version = try request.requiredVersion("service")
        var options = ServiceUpdateOptions()
        options.registryAuth = request.head.headers.first(name: "x-registry-auth")
        options.registryAuthFrom = request.value("registryAuthFrom")
        switch request.value("rollback") ?? "" {
        case "", "none": break
        case "previous": options.rollback = true
        case let other: throw SwarmError(.unknown, "unrecognized rollback option \(other)")
        }
        guard ["", "spec", "previous-spec"].contains(options.registryAuthFrom ?? "") else {
            throw SwarmError(.unknown, "unsupported registryAuthFrom value")
        }
        let spec = try await request.decode(ServiceSpec.self)
        try await checkNetworks(of: spec, replacing: service.spec, for: request)
        let response = try await node.submit(
            .updateService(id: service.id, version: version, spec, options), for: request)
        let updated = spec.options.canarySteps.isEmpty ? nil : await current().services[service.id]
        var warnings = updated?.promotionWarning.map { [$0] } ?? []
        if case .created(_, let others) = response { warnings += others }
        return try Self.json(["Warnings": .strings(warnings.isEmpty ? nil : warnings)] as JSONValue)
    }

    /// Every task's lines on one stream, wherever it runs; those of one task in order.
    func logs(of scope: LogScope, _ spec: TaskSpec, _ request: Request) throws -> Response {
        try TaskLogResponse(request, node).stream(hasTerminal: spec.containerSpec?.tty == true) { [node] in
            try await node.gatherLogs(scope, $0, to: $1)
        }
    }
}

private struct ListedServices: ListedObjects {
    let store: ObjectStore
    /// Nil unless the status is wanted.
    var judge: ServiceJudge?
    let redacts: Bool

    mutating func write(_ id: ObjectID, to json: OrderedJSON) throws {
        guard var service = store.services[id].map({ DockerForm.of($0) }) else { return }
        if let verdict = judge?.verdict(of: service) {
            service.serviceStatus = store.status(of: service)
            service.serviceStatus?.verdict = verdict
        }
        if redacts { service.redact(.forViewers) }
        try json.write(service)
    }
}

extension ServiceSpec {
    /// What `insertDefaults` shows where the spec says nothing.
    func withDefaults() -> ServiceSpec {
        var spec = self
        let second: Int64 = 1_000_000_000
        if spec.taskTemplate.containerSpec?.stopGracePeriod == nil {
            spec.taskTemplate.containerSpec?.stopGracePeriod = 10 * second
        }
        if spec.taskTemplate.containerSpec?.dnsConfig == nil {
            spec.taskTemplate.containerSpec?.dnsConfig = DNSConfig()
        }
        var restart = spec.taskTemplate.restartPolicy ?? RestartPolicy()
        if (restart.condition ?? "").isEmpty { restart.condition = "any" }
        if restart.delay == nil { restart.delay = 5 * second }
        if restart.maxAttempts == nil { restart.maxAttempts = 0 }
        spec.taskTemplate.restartPolicy = restart
        guard !isJob else { return spec }
        for path in [\ServiceSpec.updateConfig, \.rollbackConfig] {
            var config = spec[keyPath: path] ?? UpdateConfig()
            if (config.failureAction ?? "").isEmpty { config.failureAction = "pause" }
            if (config.monitor ?? 0) == 0 { config.monitor = 5 * second }
            if (config.order ?? "").isEmpty { config.order = "stop-first" }
            spec[keyPath: path] = config
        }
        return spec
    }
}
