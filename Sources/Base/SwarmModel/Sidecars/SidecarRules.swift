/// The rules for sidecars that need nothing but specs.
package enum SidecarRules {
    package static let label: String = ServiceOptionTable.prefix + "sidecar.of"
    package static let independentLabel: String = ServiceOptionTable.prefix + "sidecar.independent"
    /// On a service that cannot work without the sidecar that it names, such as its proxy in the mesh.
    package static let requiredLabel: String = "swarmd.sidecar.required"
    /// Of one service.
    package static let maximumCount: Int = 16
    /// The options that describe a container. All others belong to the partner.
    private static let ownOptions: [String] = [
        "drain.", "ready.", "health.", "update.", "api.", "restart.", "container.", "identity.", "sidecar.",
    ]

    /// One reason for each problem, with its remedy.
    package static func problems(of spec: ServiceSpec) -> [String] {
        guard let partner = spec.options.sidecarOf else {
            return [ServiceOptionTable.prefix + "sidecar.order", independentLabel].filter { spec.labels?[$0] != nil }
                .map { "\($0) applies only to a sidecar: set sidecar.of too" }
        }
        guard (try? NameRule.checkService(partner)) != nil else {
            return ["\(label) must be the name of a service of the same stack, such as web"]
        }
        guard !spec.partnerNames.contains(spec.name.lowercased()) else {
            return ["a service cannot be its own sidecar: name another one in \(label)"]
        }
        let template: TaskSpec = spec.taskTemplate
        let (shares, follows): (String, String) = ("shares the network of", "has one task for each task of")
        let isSpread: Bool = template.maxReplicasPerNode > 0 || template.placement?.preferences?.isEmpty == false
        var conflicts: [(applies: Bool, setting: String, reason: String)] = [
            (spec.endpointSpec?.ports?.isEmpty == false, "ports", shares),
            (!spec.attachments.isEmpty, "networks", shares),
            (!spec.isVirtualIP, "an endpoint mode", shares),
            (spec.isJob || spec.isGlobal, "a mode", follows),
            (spec.mode.replicated?.replicas ?? 1 > 1, "replicas", follows),
            (isSpread, "placement preferences or limits", follows),
        ]
        for row in spec.options.differingRows(from: ServiceOptions(labels: nil)) {
            conflicts.append((!ownOptions.contains(where: row.key.hasPrefix), row.key, "follows"))
        }
        var found: [String] = conflicts.filter(\.applies).map {
            "a sidecar cannot have \($0.setting) of its own: it \($0.reason) \(partner). Set that on \(partner)"
        }
        if spec.isStoppedSidecar, !spec.options.sidecarIndependent {
            found.append("a sidecar cannot have 0 replicas while \(partner) needs it: set sidecar.independent")
        }
        if spec.options.sidecarIndependent, spec.options.sidecarOrder == .first {
            found.append("an independent sidecar cannot start first: \(partner) does not wait for it. Remove either")
        }
        if SwarmTask(id: "", spec: template, serviceLabels: spec.labels).reservesDevices {
            found.append("a sidecar can reserve only CPU and memory: give it a device with container.devices")
        }
        return found
    }

    /// Why a service can have no sidecars; nil if it can.
    package static func obstacle(ofPartner spec: ServiceSpec) -> String? {
        if let next = spec.options.sidecarOf { return "it is a sidecar itself, of \(next)" }
        if spec.isExternal { return "its endpoints are outside the swarm" }
        if spec.isOneOff { return "it is a one-off command" }
        return hasOwnNamespace(spec.attachments) ? nil : "it is on the network host or none"
    }

    static func hasOwnNamespace(_ networks: [NetworkAttachmentConfig]) -> Bool {
        !networks.contains { $0.target == "host" || $0.target == "none" }
    }
}

extension ServiceSpec {
    /// Marks the sidecars that a stack file's `mesh` has generated.
    package static let meshProxyLabel: String = "swarmd.mesh.proxy"

    package var isSidecar: Bool { labels?[SidecarRules.label] != nil }

    /// Whether it is a sidecar that is scaled to 0, and so has no task beside any of its partner's.
    package var isStoppedSidecar: Bool { mode.replicated?.replicas == 0 && isSidecar }

    /// The full names that `sidecar.of` can mean, in lower case. The first that exists in the stack counts.
    package var partnerNames: [String] {
        guard isSidecar, let name = options.sidecarOf else { return [] }
        return ((labels?[StackLabel.namespace].map { ["\($0)_\(name)"] } ?? []) + [name]).map { $0.lowercased() }
    }

    package func isSidecar(of other: ServiceSpec) -> Bool {
        partnerNames.contains(other.name.lowercased())
            && labels?[StackLabel.namespace] == other.labels?[StackLabel.namespace]
    }
}
