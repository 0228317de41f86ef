import HashTreeCollections
package import SwarmModel

/// Something that few services have, and that a check or a plan looks for.
package enum ServiceTrait: Sendable, Hashable {
    /// The empty name stands for the services outside stacks.
    case stack(String)
    /// New tasks get this secret or config. That includes those of its stable version.
    case file(ObjectID)
    /// See ``port(_:)``.
    case portBlock(UInt32)
    case affinityRules
    case jobOrPriority
    /// Its release command is due, or has failed before its first task.
    case releaseWithoutJob
    /// It may need more than ``SwarmUsage`` counts for it, or a volume for each slot.
    case irregularSize

    /// The service has or asks for this published port, or one near it. An entry for each would take too much memory.
    package static func port(_ number: UInt32) -> ServiceTrait { .portBlock(number / 16) }

    fileprivate static func all(of service: Service?) -> Set<ServiceTrait> {
        guard let service else { return [] }
        let spec: ServiceSpec = service.spec
        var traits: Set<ServiceTrait> = [.stack(spec.labels?[StackLabel.namespace] ?? "")]
        for case let container? in [spec.taskTemplate.containerSpec, service.stableSpec?.taskTemplate.containerSpec] {
            for secret in container.secrets ?? [] { traits.insert(.file(secret.secretID)) }
            for config in container.configs ?? [] { traits.insert(.file(config.configID)) }
        }
        for config in [spec.endpointSpec?.ports ?? [], service.endpoint.ports ?? []].joined() {
            if let number = config.publishedPort, number != 0 { traits.insert(port(number)) }
        }
        if spec.labels?[AffinityGraph.withLabel] != nil || spec.labels?[AffinityGraph.avoidLabel] != nil {
            traits.insert(.affinityRules)
        }
        if spec.isJob || spec.labels?[TaskPriority.label] != nil { traits.insert(.jobOrPriority) }
        if let release = service.pendingRelease, release.jobID == nil { traits.insert(.releaseWithoutJob) }
        let mounts: [Mount] = spec.taskTemplate.containerSpec?.mounts ?? []
        if spec.isJob || spec.isSidecar || spec.options.autoscaleMax != nil
            || spec.replicas > SwarmLimit.replicas.maximum
            || mounts.contains(where: { $0.source?.contains("{") == true })
        {
            traits.insert(.irregularSize)
        }
        return traits
    }
}

/// Finds services, networks and secrets by what they have, without reading the others.
package struct ObjectCatalog: Sendable {
    private var services: TreeDictionary<ServiceTrait, TreeSet<ObjectID>> = [:]
    /// How many objects each stack has, by its name in lower case.
    private var stacks: TreeDictionary<String, Int> = [:]
    private var secretVersions: MultiIndex = MultiIndex()
    private var ingress: TreeSet<ObjectID> = []
    private var withoutSubnet: TreeSet<ObjectID> = []
    /// Of all services' specs.
    package private(set) var mountCount: Int = 0

    package var ingressID: ObjectID? { ingress.min() }
    /// The networks that wait for the allocator, by identifier.
    package var networksWithoutSubnet: [ObjectID] { withoutSubnet.sorted() }

    /// By identifier.
    package func services(with trait: ServiceTrait) -> [ObjectID] { services[trait]?.sorted() ?? [] }
    package func hasService(with trait: ServiceTrait) -> Bool { services[trait] != nil }
    /// Whether a service, network, secret or config belongs to a stack that has this name in lower case.
    package func hasStack(named name: String) -> Bool { stacks[name] != nil }
    /// The secrets that a stack's deployments have made of the same one, by identifier. None outside a stack.
    package func versions(of secret: Secret) -> [ObjectID] { Self.family(of: secret).map { secretVersions[$0] } ?? [] }

    mutating func replace(_ before: Service?, with after: Service?) {
        guard let id = (after ?? before)?.id else { return }
        let (old, new): (Set<ServiceTrait>, Set<ServiceTrait>) = (
            ServiceTrait.all(of: before), ServiceTrait.all(of: after)
        )
        for trait in old.subtracting(new) {
            services[trait]?.remove(id)
            if services[trait]?.isEmpty == true { services[trait] = nil }
        }
        for trait in new.subtracting(old) { services[trait, default: []].insert(id) }
        for case (let service?, let sign) in [(before, -1), (after, 1)] {
            count(service.spec.labels, sign: sign)
            mountCount += sign * (service.spec.taskTemplate.containerSpec?.mounts?.count ?? 0)
        }
    }

    /// For a network, a secret or a config.
    mutating func replace(_ before: StoreObject?, with after: StoreObject?) {
        for (object, sign) in [(before, -1), (after, 1)] {
            switch object {
            case .network(let network):
                count(network.spec.labels, sign: sign)
                ingress.remove(network.id)
                withoutSubnet.remove(network.id)
                guard sign > 0 else { continue }
                if network.spec.ingress == true { ingress.insert(network.id) }
                if network.subnet == nil, !network.spec.isConfiguredByNodes { withoutSubnet.insert(network.id) }
            case .secret(let secret):
                count(secret.spec.labels, sign: sign)
                let family: String? = Self.family(of: secret)
                secretVersions.move(secret.id, from: sign < 0 ? family : nil, to: sign > 0 ? family : nil)
            case .config(let config): count(config.spec.labels, sign: sign)
            default: break
            }
        }
    }

    private mutating func count(_ labels: [String: String]?, sign: Int) {
        if let stack = labels?[StackLabel.namespace], !stack.isEmpty { stacks.add(sign, to: stack.lowercased()) }
    }

    /// The length keeps two stacks apart, whatever their names contain.
    private static func family(of secret: Secret) -> String? {
        secret.spec.labels?[StackLabel.namespace].map { "\($0.utf8.count) \($0) \(secret.baseName)" }
    }
}

extension ObjectStore {
    /// By identifier.
    package func services(with trait: ServiceTrait) -> [Service] {
        lookups.catalog.services(with: trait).compactMap { services[$0] }
    }

    /// The services that may have or ask for one of the published ports, by identifier.
    package func services(nearPorts numbers: [UInt32]) -> [Service] {
        Set(Set(numbers.map(ServiceTrait.port)).flatMap(lookups.catalog.services(with:))).sorted()
            .compactMap { services[$0] }
    }
}

extension Secret {
    /// The name that all versions of a stack's secret have in its file.
    package var baseName: String { spec.labels?[StackLabel.versionOf] ?? spec.name }
}
