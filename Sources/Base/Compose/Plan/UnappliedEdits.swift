package import APITypes
package import SwarmModel

/// Finds the settings of networks and volumes that a change leaves without effect, because the object exists already.
package struct UnappliedEdits {
    /// One line for each network and volume that exists with other settings.
    package private(set) var warnings: [String] = []
    /// Names those that behave other than asked, such as `network shop_default`. Labels change no behaviour.
    package private(set) var shortfalls: [String] = []

    package init(_ specs: StackSpecs, over state: StackState, onNodes: VolumeComparison = VolumeComparison()) {
        for spec in specs.networks {
            guard let old = state.networks.first(where: { $0.spec.name == spec.name })?.spec else { continue }
            let keys: [String] = StackPlan.differences(from: old, to: spec).compactMap(\.key)
            let risk: String = spec.isEncrypted && !old.isEncrypted ? ", so its traffic stays clear text" : ""
            let remedy: String =
                old.labels?[StackLabel.namespace] == specs.namespace
                ? "remove the stack and deploy it again" : "declare it external: this stack has not created it"
            let cause: String = "because an existing network cannot be changed\(risk). Give it a new name, or \(remedy)"
            add("network \(spec.name)", "the file's", keys, ", " + cause)
        }
        addVolumes(specs.services.map(\.spec), state.services.map(\.spec), onNodes)
    }

    package init(from old: ServiceSpec, to new: ServiceSpec, onNodes: VolumeComparison) {
        addVolumes([new], [old], onNodes)
    }

    /// The volumes of these services that the nodes can compare with theirs.
    package static func comparableVolumes(of services: [ServiceSpec]) -> [VolumeDefinition] {
        var seen: Set<VolumeDefinition> = []
        return volumes(of: services).filter { !$0.isEmpty && !hasTemplate($0) && seen.insert($0).inserted }
    }

    /// Where `onNodes` cannot tell, a volume is taken to be as the `deployed` services define it. Such a difference
    /// shows only in the change that makes it.
    private mutating func addVolumes(_ new: [ServiceSpec], _ deployed: [ServiceSpec], _ onNodes: VolumeComparison) {
        let earlier: [String: [VolumeDefinition]] = Dictionary(grouping: Self.volumes(of: deployed), by: \.name)
        let reported: [String: [VolumeComparison.Difference]] = Dictionary(grouping: onNodes.differences, by: \.name)
        let wanted: [String: [VolumeDefinition]] = Dictionary(grouping: Self.volumes(of: new), by: \.name)
        for (name, definitions) in wanted.sorted(by: { $0.key < $1.key }) {
            // Each task gets a new volume of such a name.
            guard !name.contains(".Task.ID"), !name.contains(".Task.Name") else { continue }
            let assumed: [String] = definitions.filter {
                !$0.isEmpty && (!onNodes.isComplete || Self.hasTemplate($0) || $0.driver != "local")
            }.flatMap { (earlier[name] ?? []).map($0.differences(from:)).min { $0.count < $1.count } ?? [] }
            let place: String = reported[name].map { WarningSummary.list($0.map(\.node)) } ?? "the nodes that have it"
            let rest: String =
                " on \(place), because an existing volume keeps its options and labels. Give it a new name, or remove "
                + "it there with `swarmctl volume rm` once no task uses it. Either way, data on the node's disk does "
                + "not come along"
            add("volume \(name)", "the new", Set(reported[name]?.flatMap(\.keys) ?? assumed).sorted(), rest)
        }
    }

    private mutating func add(_ object: String, _ owner: String, _ keys: [String], _ rest: String) {
        guard !keys.isEmpty else { return }
        let verb: String = keys.count == 1 ? "is" : "are"
        warnings.append("\(object): \(owner) \(WarningSummary.list(keys)) \(verb) not applied\(rest)")
        if keys.contains(where: { !$0.hasPrefix("labels") }) { shortfalls.append(object) }
    }

    private static func volumes(of services: [ServiceSpec]) -> [VolumeDefinition] {
        services.flatMap { $0.taskTemplate.containerSpec?.mounts ?? [] }.compactMap(VolumeDefinition.init)
    }

    private static func hasTemplate(_ volume: VolumeDefinition) -> Bool {
        let texts: [String] = [volume.name, volume.driver] + Array(volume.options.values) + Array(volume.labels.values)
        return texts.contains { $0.contains("{{") }
    }
}
