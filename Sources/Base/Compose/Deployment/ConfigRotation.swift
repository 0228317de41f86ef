package import SwarmCore
package import SwarmModel

/// Gives the users of a config other content. A config cannot change, so they get another version of it.
package struct ConfigRotation: Sendable {
    /// The version with the new content. It may exist already.
    package let version: ConfigSpec
    /// The services that use the old one.
    package let users: [Service]
    private let old: ObjectID

    /// `data` is in Base64, and `state` has all configs and services.
    package init(of config: Config, to data: String, in state: StackState) throws(SwarmError) {
        let name: String = config.spec.name
        guard config.spec.labels?[StackLabel.revision] == nil else {
            throw SwarmError(.invalidArgument, "config \(name) is a stack's revision: deploy the stack to change it")
        }
        if config.spec.templating == .archive {
            throw SwarmError(.invalidArgument, "config \(name) holds a project's folder: deploy the stack to change it")
        }
        func users(of id: ObjectID) -> [Service] {
            state.services.filter { service in
                !service.spec.isOneOff
                    && service.spec.taskTemplate.containerSpec?.configs?.contains { $0.configID == id } == true
            }
        }
        var wanted: ConfigSpec = config.spec
        (wanted.name, wanted.data) = (StackVersions.base(name, wanted.labels), data)
        wanted.labels = (wanted.labels ?? [:]).filter { $0.key != StackLabel.versionOf }
        var specs = StackSpecs(namespace: wanted.labels?[StackLabel.namespace] ?? "")
        specs.configs = [wanted]
        version = StackVersions.resolve(specs, over: state).configs[0]
        (self.users, old) = (users(of: config.id), config.id)
        let versions: [Config] = StackVersions.configs(of: wanted.name, specs.namespace, state)
        if self.users.isEmpty, let current = versions.last(where: { !users(of: $0.id).isEmpty }) ?? versions.last,
            current.id != config.id, current.spec.name != version.name
        {
            throw SwarmError(
                .conflict,
                "config \(name) has been replaced by \(current.spec.name): change that one. Nothing was changed")
        }
    }

    /// The user's spec with the new version, whose ID is `id`, in the old one's place.
    package func spec(of user: Service, using id: ObjectID) -> ServiceSpec {
        var spec: ServiceSpec = user.spec
        spec.taskTemplate.containerSpec?.configs = user.spec.taskTemplate.containerSpec?.configs?.map {
            $0.configID == old
                ? ConfigReference(configID: id, configName: version.name, file: $0.file, runtime: $0.runtime) : $0
        }
        return spec
    }
}
