import SwarmModel

extension Translation {
    /// Makes a sidecar of a service that asks for it. Returns the settings for which only `network_mode` asks.
    mutating func pair(_ service: inout StackService, _ value: Value) -> [AddedSetting] {
        let key: String = service.key
        guard let partner = sidecars.partners[key] else { return [] }
        var changes: [AddedSetting.Change] = [.sidecar(of: partner)]
        if !isDocker, value["network_mode"] != nil, service.spec.labels?[SidecarRules.independentLabel] == nil,
            service.spec.options.sidecarOrder == .after
        {
            changes.append(.independence(of: partner))
        }
        let settings: [AddedSetting] = changes.map {
            AddedSetting(
                change: $0, path: "services.\(key).network_mode",
                position: value["network_mode"]?.position ?? value.position)
        }
        var paired: ServiceSpec = service.spec
        for setting in settings { setting.apply(to: &paired) }
        var obstacles: [Diagnostic] = sidecars.obstacles(to: key)
        if obstacles.isEmpty, let problem = OptionValidation.problem(of: paired, replacing: nil) {
            obstacles = [sidecars.error(for: key, problem)]
        }
        if obstacles.isEmpty, !isDocker, !paired.isMeshProxy {
            noteOrder(of: key, paired.options.sidecarOrder, partner)
            noteDroppedKeys(of: key, value, partner)
        }
        if service.spec.isSidecar {
            findings.add(obstacles)
            settings[0].apply(to: &service.spec)
            return Array(settings.dropFirst())
        }
        service.sidecarObstacle = isDocker ? sidecars.error(for: key, "--strict ignores this key") : obstacles.first
        guard let obstacle = service.sidecarObstacle else { return settings }
        service.mustJoinNetwork = !isDocker
        if !isDocker { findings.add(sidecars.warning(for: key, obstacle)) }
        return []
    }

    private mutating func noteDroppedKeys(of key: String, _ service: Value, _ partner: String) {
        for path in ["endpoint_mode", "placement.preferences", "placement.max_replicas_per_node"] {
            let found: Value? = path.split(separator: ".").reduce(service["deploy"]) { $0?[String($1)] }
            guard let found, found.string?.lowercased() != "vip", found.list?.isEmpty != true, found.integer != 0 else {
                continue
            }
            findings.warn(
                .ignoredKey(path, .minor), at: found.position, path: "services.\(key).deploy.\(path)",
                "has no effect in the network of \(partner); set it on that service")
        }
    }

    /// Warns of a `depends_on` between the two that contradicts their order.
    private mutating func noteOrder(of sidecar: String, _ order: SidecarOrder, _ partner: String) {
        let (early, late): (String, String) = order == .first ? (sidecar, partner) : (partner, sidecar)
        guard let list = definitions["services", early]?["depends_on"], Dependencies.mapping(list)[late] != nil
        else { return }
        findings.warn(
            .sidecarOrder, at: list.position, path: "services.\(early).depends_on",
            "\(late) is not waited for, because the sidecar.order of \(sidecar) is \(order.rawValue)")
    }
}

extension StackSpecs {
    /// Sets aside the networks that only sidecars would have joined, and brings back those that are joined after all.
    mutating func settleNetworks() {
        guard !spareNetworks.isEmpty || services.contains(where: \.spec.isSidecar) else { return }
        let joined: Set<String> = Set(services.flatMap(\.spec.attachments).compactMap(\.target))
        let all: [NetworkSpec] = (networks + spareNetworks).sorted { $0.name < $1.name }
        (networks, spareNetworks) = (all.filter { joined.contains($0.name) }, all.filter { !joined.contains($0.name) })
    }

    /// The index of each sidecar with that of its partner.
    var pairs: [(sidecar: Int, partner: Int)] {
        services.indices.filter { services[$0].spec.isSidecar }.compactMap { index in
            let sidecar: ServiceSpec = services[index].spec
            let name: String? = sidecar.options.sidecarOf
            return services.firstIndex { $0.key == name || $0.spec.name == name }.map { (index, $0) }
        }
    }

    /// The services without `depends_on` within a pair, whose tasks the swarm starts in order.
    ///
    /// A partner is created after its sidecars, so that it never runs without them. The exception is a sidecar that
    /// starts after it and waits for others, which may need the partner.
    var servicesAwaitingSidecars: [StackService] {
        var result: [StackService] = services
        for (index, partner) in pairs {
            let sidecar: StackService = services[index]
            result[index].dependencies.removeAll { $0.service == services[partner].key || sidecar.spec.isMeshProxy }
            result[partner].dependencies.removeAll { $0.service == sidecar.key }
            guard sidecar.spec.options.sidecarOrder == .first || result[index].dependencies.isEmpty else { continue }
            result[partner].dependencies.append(
                StackService.Dependency(service: sidecar.key, condition: .created, restarts: false, isRequired: true))
        }
        return result
    }
}
