import Store
import SwarmCore
import SwarmModel

/// Refuses a stack's service whose `external` volume does not exist, because its task would get a new, empty one.
struct ExternalVolumeCheck {
    /// The service's external volumes of which the swarm tracks no data.
    let names: [String]
    private let service: ObjectID
    private let store: ObjectStore

    /// A caller that is limited to stacks must not learn which volumes other stacks have.
    init(of service: Service, as principal: Principal, in store: ObjectStore) {
        self.service = service.id
        self.store = store
        names = Self.externalNames(in: service.spec).filter { name in
            principal.stacks?.contains { name.hasPrefix($0 + "_") } ?? true
                && store.volumes[name]?.isExternal != false && store.volumes.activeOperation(on: name) == nil
        }
    }

    /// Both clients give each volume of a stack file its options, and all but the external ones the stack's label.
    /// A name with a template is left out, because it stands for volumes that tasks create one by one.
    private static func externalNames(in spec: ServiceSpec) -> [String] {
        guard spec.labels?[StackLabel.namespace] != nil, spec.labels?[StackLabel.image] != nil, !spec.isOneOff,
            spec.mode.replicated?.replicas != 0
        else { return [] }
        let mounts: [Mount] = (spec.taskTemplate.containerSpec?.mounts ?? []).filter { mount in
            guard mount.isLocalVolume, let options = mount.volumeOptions else { return false }
            return options.labels?.isEmpty != false && options.driverConfig == nil
        }
        return Set(mounts.compactMap(\.source)).filter(TrackedVolume.isValidName).sorted()
    }

    func requireVolumes(given answers: NodeInventories) throws(SwarmError) {
        guard !names.isEmpty else { return }
        let search = MountSearch(store: store, answers: answers)
        let silent: [Node] = store.nodes.sorted.filter { $0.status.hasLeft != true && !search.hasAnswered($0) }
        let plain: Set<String> = Set(answers.volumes.keys)
        let missing: [String] = names.filter { name in
            let users: [VolumeIndex.User] = store.volumes.users(of: name)
            // The service of another stack may be about to create it.
            let isDeclared: Bool = users.contains { $0.service != service && !$0.mount.labels.isEmpty }
            let isKnown: Bool = !users.isEmpty || store.volumes[name] != nil
            return !plain.contains(name) && search.holders(of: name).isEmpty && !isDeclared
                && !(isKnown && !silent.isEmpty)
        }
        guard !missing.isEmpty else { return }
        let hosts: String = silent.prefix(5).map(\.displayName).joined(separator: ", ")
        let finding: String =
            silent.isEmpty
            ? "no node has it. Create it"
            : "no node that answers has it, and \(hosts)\(silent.count > 5 ? " and others" : "") did not answer. "
                + "Try again when the node with its data does. If it is new, create it"
        let lines: [String] = missing.map { name in
            "volume \"\(name)\" is declared as external, but \(finding) with `swarmctl volume create \(name)` on a "
                + "node that is to run the service, or remove `external` from the stack file"
        }
        throw SwarmError(.invalidArgument, lines.joined(separator: "\n"))
    }
}
