import SwarmCore
package import SwarmModel

/// Finds what services need and no node provides.
///
/// These are warnings: as in Docker, the tasks stay pending until a node that fits joins or gets the label or plugin.
/// Load is left out, because only a rehearsal's planner knows it.
package enum NodeFit {
    private struct Requirement {
        /// Completes "no available node …".
        var words: String
        var isMet: (Node) -> Bool
    }

    /// Returns a finding for each unmet requirement of each service.
    package static func findings(about specs: [ServiceSpec], on nodes: [Node]) -> [ChangeFinding] {
        let available = nodes.filter { $0.status.state == "ready" && $0.spec.availability == "active" }
        return specs.filter { $0.mode.replicated?.replicas != 0 && !$0.isExternal }.flatMap { spec -> [ChangeFinding] in
            let texts: [String] =
                available.isEmpty
                ? ["no node is ready and active, so no task can start"] : problems(of: spec, on: available)
            return texts.map { ChangeFinding(.warning, .pending, service: spec.name, "service \(spec.name): \($0)") }
        }
    }

    private static func problems(of spec: ServiceSpec, on nodes: [Node]) -> [String] {
        var requirements = requirements(of: spec.taskTemplate) + spec.options.containerCDIDevices.map(device)
        if let name = spec.options.containerRuntime {
            requirements.append(Requirement(words: "has the runtime \(name)") { $0.description.hasRuntime(name) })
        }
        let fitting = nodes.count { node in requirements.allSatisfy { $0.isMet(node) } }
        guard fitting > 0 else {
            var unmet = requirements.filter { !nodes.contains(where: $0.isMet) }.map(\.words)
            if unmet.isEmpty {
                let scarce = requirements.filter { !nodes.allSatisfy($0.isMet) }
                unmet = ["both " + scarce.map(\.words).joined(separator: " and ")]
            }
            return unmet.map { "no available node \($0); its tasks cannot start until one does" }
        }
        guard let replicas = spec.mode.replicated?.replicas else { return [] }
        let hostPort = spec.endpointSpec?.ports?.first { $0.isHostMode && ($0.publishedPort ?? 0) != 0 }
        let perNode = hostPort == nil ? spec.taskTemplate.maxReplicasPerNode : 1
        guard perNode > 0, UInt128(perNode) * UInt128(fitting) < UInt128(replicas) else { return [] }
        let reason = hostPort?.publishedPort.map { "the host-mode port \($0)" } ?? "max_replicas_per_node"
        return [
            "only \(perNode * UInt64(fitting)) of \(replicas) replicas can start: \(reason) allows \(perNode) on "
                + (fitting == 1 ? "the one node that fits" : "each of the \(fitting) nodes that fit")
        ]
    }

    private static func requirements(of task: TaskSpec) -> [Requirement] {
        var result: [Requirement] = []
        // Docker's nodes do not list the log driver `none`.
        if let name = task.logDriver?.name, !name.isEmpty, name != "none" { result.append(plugin("Log", name)) }
        let drivers = (task.containerSpec?.mounts ?? []).compactMap(\.volumeOptions?.driverConfig?.name)
        result += Set(drivers).subtracting([""]).sorted().map { plugin("Volume", $0) }
        for text in task.placement?.constraints ?? [] {
            guard let constraint = try? PlacementConstraint(text) else { continue }
            result.append(Requirement(words: "meets the constraint \(text)", isMet: constraint.matches))
        }
        if let platforms = task.placement?.platforms, !platforms.isEmpty {
            let names = platforms.map { [$0.os, $0.architecture].compactMap(\.self).joined(separator: "/") }
            result.append(
                Requirement(words: "runs the platform \(names.joined(separator: " or "))") {
                    $0.satisfies(Placement(platforms: platforms))
                })
        }
        return result + requirements(of: task.reservedResources)
    }

    private static func requirements(of reserved: Resources) -> [Requirement] {
        var result: [Requirement] = []
        if let cpus = reserved.nanoCPUs {
            result.append(
                Requirement(words: "has \(Self.count(nanoCPUs: cpus)) CPUs to reserve") {
                    $0.description.resources.nanoCPUs ?? 0 >= cpus
                })
        }
        if let bytes = reserved.memoryBytes {
            result.append(
                Requirement(words: "has \(bytes >> 20) MiB of memory to reserve") {
                    $0.description.resources.memoryBytes ?? 0 >= bytes
                })
        }
        for (kind, count) in reserved.genericCounts.sorted(by: { $0.key < $1.key }) {
            result.append(
                Requirement(words: "has \(count) of the generic resource \(kind)") {
                    $0.description.resources.genericCounts[kind] ?? 0 >= count
                })
        }
        return result
    }

    private static func count(nanoCPUs: Int64) -> String {
        nanoCPUs.isMultiple(of: 1_000_000_000) ? "\(nanoCPUs / 1_000_000_000)" : "\(Double(nanoCPUs) / 1e9)"
    }

    /// A device's aliases are left out, so a name counts as one device of its kind.
    private static func device(_ claim: DeviceClaim) -> Requirement {
        Requirement(words: "has the CDI devices \(claim)") { node in
            let offered = (node.description.resources.genericResources ?? []).compactMap(\.named?.kind)
            return offered.count { DeviceClaim.isKind($0) && claim.matches(kind: $0) } >= claim.count
        }
    }

    private static func plugin(_ type: String, _ name: String) -> Requirement {
        Requirement(words: "has the \(type.lowercased()) driver \(name)") { node in
            (node.description.engine.plugins ?? EnginePlugin.builtIn).contains {
                $0.type == type
                    && ($0.name == name || $0.name == name + ":latest" || $0.name + ":latest" == name)
            }
        }
    }
}
