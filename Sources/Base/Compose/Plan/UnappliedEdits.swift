package import APITypes
package import SwarmModel

/// Finds the settings of networks and volumes that a change leaves without effect, because the object exists already.
package enum UnappliedEdits {
    /// One line for each network that exists with other settings.
    package static func networks(_ specs: StackSpecs, over state: StackState) -> [String] {
        differences(specs, state).map { spec, old, keys in
            let isClear: Bool = spec.isEncrypted && !old.isEncrypted
            let remedy: String =
                old.labels?[StackLabel.namespace] == specs.namespace
                ? "remove the stack and deploy it again" : "declare it external: this stack has not created it"
            return "network \(spec.name): the file's \(subject(keys)) not applied, "
                + "because an existing network cannot be changed\(isClear ? ", so its traffic stays clear text" : ""). "
                + "Give it a new name, or \(remedy)"
        }
    }

    /// Names each network and volume that stays other than the files say, such as `network shop_default`.
    ///
    /// Labels change no behaviour, so they do not count.
    package static func shortfalls(
        _ specs: StackSpecs, over state: StackState, onNodes: VolumeComparison = VolumeComparison()
    ) -> [String] {
        func counts(_ keys: [String]) -> Bool { keys.contains { !$0.hasPrefix("labels") } }
        let volumes = differences(specs.services.map(\.spec), state.services.map(\.spec), onNodes)
        return differences(specs, state).filter { counts($0.keys) }.map { "network \($0.spec.name)" }
            + volumes.filter { counts($0.keys) }.map { "volume \($0.name)" }
    }

    private static func differences(
        _ specs: StackSpecs, _ state: StackState
    ) -> [(spec: NetworkSpec, old: NetworkSpec, keys: [String])] {
        specs.networks.compactMap { spec in
            guard let old = state.networks.first(where: { $0.spec.name == spec.name })?.spec else { return nil }
            let keys: [String] = StackPlan.differences(from: old, to: spec).compactMap(\.key)
            return keys.isEmpty ? nil : (spec, old, keys)
        }
    }

    /// The volumes of these services that the nodes can compare with theirs.
    package static func comparableVolumes(of services: [ServiceSpec]) -> [VolumeDefinition] {
        var seen: Set<VolumeDefinition> = []
        return volumes(of: services).filter { !$0.isEmpty && !hasTemplate($0) && seen.insert($0).inserted }
    }

    /// One line for each volume that exists with other settings.
    ///
    /// Where `onNodes` cannot tell, a volume is taken to be as the `deployed` services define it. Such a difference
    /// shows only in the change that makes it.
    package static func volumes(
        of services: [ServiceSpec], over deployed: [ServiceSpec], onNodes: VolumeComparison = VolumeComparison()
    ) -> [String] {
        differences(services, deployed, onNodes).map { line($0.name, keys: $0.keys, place: $0.place) }
    }

    private static func differences(
        _ services: [ServiceSpec], _ deployed: [ServiceSpec], _ onNodes: VolumeComparison
    ) -> [(name: String, keys: [String], place: String)] {
        let earlier: [String: [VolumeDefinition]] = Dictionary(grouping: volumes(of: deployed), by: \.name)
        let reported: [String: [VolumeComparison.Difference]] = Dictionary(grouping: onNodes.differences, by: \.name)
        let wanted: [String: [VolumeDefinition]] = Dictionary(grouping: volumes(of: services), by: \.name)
        return wanted.sorted { $0.key < $1.key }.compactMap { name, definitions in
            if let found = reported[name] {
                return (name, found.flatMap(\.keys), "on " + WarningSummary.list(found.map(\.node)))
            }
            // Each task gets a new volume of such a name.
            guard !name.contains(".Task.ID"), !name.contains(".Task.Name") else { return nil }
            let keys: [String] = definitions.filter {
                !$0.isEmpty && (!onNodes.isComplete || hasTemplate($0) || $0.driver != "local")
            }.flatMap { definition -> [String] in
                let all: [[String]] = (earlier[name] ?? []).map(definition.differences(from:))
                return all.min { $0.count < $1.count } ?? []
            }
            return keys.isEmpty ? nil : (name, keys, "on the nodes that have it")
        }
    }

    private static func line(_ name: String, keys: [String], place: String) -> String {
        "volume \(name): the new \(subject(Set(keys).sorted())) not applied \(place), "
            + "because an existing volume keeps its options and labels. Give it a new name, or remove it there with "
            + "`swarmctl volume rm` once no task uses it. Either way, data on the node's disk does not come along"
    }

    private static func subject(_ keys: [String]) -> String {
        WarningSummary.list(keys) + (keys.count == 1 ? " is" : " are")
    }

    private static func volumes(of services: [ServiceSpec]) -> [VolumeDefinition] {
        services.flatMap { $0.taskTemplate.containerSpec?.mounts ?? [] }.compactMap(VolumeDefinition.init)
    }

    private static func hasTemplate(_ volume: VolumeDefinition) -> Bool {
        let texts: [String] = [volume.name, volume.driver] + Array(volume.options.values) + Array(volume.labels.values)
        return texts.contains { $0.contains("{{") }
    }
}
