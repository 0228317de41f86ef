import APITypes
import SwarmClient
import SwarmCore
import SwarmModel

/// `edge enable --replace`: the new edge gets ready beside a Traefik service, and then takes its ports.
struct EdgeTakeover {
    let old: Service

    private var container: ContainerSpec { old.spec.taskTemplate.containerSpec ?? ContainerSpec() }
    private var ports: [PortConfig] { old.spec.endpointSpec?.ports ?? [] }

    var acmeDirectory: String? {
        container.env?.map(\.keyAndValue).first { $0.0.hasSuffix("_ACME_CASERVER") }?.1
    }

    /// Throws if a site would go offline. `services` are all of the swarm.
    func check(among services: [Service]) throws {
        let name: String = old.spec.name
        guard container.env?.contains("TRAEFIK_ENTRYPOINTS_HTTPS_ADDRESS=:443") == true, !EdgeService.isEdge(old.spec),
            !ports.contains(where: \.isHostMode)
        else {
            throw CommandFailure(
                "\(name) is not an edge from Compose/edge. Import its certificates with `swarmctl edge certificate "
                    + "import`, remove its ports, and run `swarmctl edge enable`")
        }
        guard old.spec.options.portAddresses.isEmpty else {
            throw CommandFailure("\(name) has addresses for single ports: give it publish.address in their place first")
        }
        let closed: [String] = services.map(\.spec).filter {
            $0.name != name && $0.labels?["traefik.enable"] == "true" && !EdgeService.mayConnect(to: $0)
        }.map(\.name)
        guard closed.isEmpty else {
            throw CommandFailure(
                "add /edge to the allow.from of these first: \(closed.sorted().joined(separator: ", "))")
        }
    }

    /// Adds the old service's own settings, such as its file of routes. The ports get temporary numbers.
    func inherit(into spec: inout ServiceSpec) {
        var new: ContainerSpec = spec.taskTemplate.containerSpec ?? ContainerSpec()
        let replaced: [String] = [
            "CERTIFICATESRESOLVERS", "CERTRESOLVER", "PROVIDERS_SWARM", "PROVIDERS_HTTP", "_READY_",
        ]
        let inherited: [String] = (container.env ?? []).filter { !replaced.contains(where: $0.keyAndValue.0.contains) }
        new.env = ServiceCreation.pairs((new.env ?? []) + inherited).map { "\($0)=\($1)" }.sorted()
        (new.image, new.user, new.hosts) = (container.image, container.user, container.hosts)
        (new.configs, new.secrets) = (container.configs, container.secrets)
        let mounts: [Mount] = (container.mounts ?? []).filter {
            $0.type != "tmpfs" && !APIGrant.isDockerSocket($0.source ?? "")
        }
        new.mounts = (new.mounts ?? []) + mounts
        spec.taskTemplate.containerSpec = new
        spec.taskTemplate.resources = old.spec.taskTemplate.resources
        let networks: Set<String> = Set((spec.attachments + old.spec.attachments).compactMap(\.target))
        spec.taskTemplate.networks = networks.sorted().map { NetworkAttachmentConfig(target: $0) }
        // Who may connect must not widen.
        for key in ["publish.address", "publish.from", "lb.rate-limit"].map({ ServiceOptionTable.prefix + $0 }) {
            spec.labels?[key] = old.spec.labels?[key]
        }
        guard !ports.isEmpty else { return }
        spec.endpointSpec?.ports = ports.map { PortConfig(proto: $0.proto, targetPort: $0.targetPort) }
    }

    /// If the edge cannot have the ports, the old service gets them back.
    func movePorts(_ client: EngineClient) async throws {
        func set(_ ports: [PortConfig]?, of name: String) async throws(SwarmError) {
            let service: Service = try await client.service(name)
            var spec: ServiceSpec = service.spec
            spec.endpointSpec?.ports = ports
            guard spec != service.spec else { return }
            _ = try await ServiceUpdater.update(service, to: spec, using: client)
        }
        // An interrupted run may have removed them already.
        let moved: [PortConfig] = ports.isEmpty ? old.previousSpec?.endpointSpec?.ports ?? [] : ports
        guard !moved.isEmpty else { return }
        try await set(nil, of: old.id)
        do {
            // The leader frees them in a commit of its own.
            for _ in 0..<500 {
                guard try await client.service(old.id).endpoint.ports?.isEmpty == false else { break }
                try await Task.sleep(for: .milliseconds(20))
            }
            try await set(moved, of: EdgeService.name)
        } catch {
            try await set(moved, of: old.id)
            throw error
        }
    }
}
