import SwarmClient
import SwarmCore
import SwarmModel

/// Finds the swarm that `node add` adds to, and saves contexts for its managers.
struct FleetContexts {
    private let invocation: Invocation
    private let resolver: EndpointResolver

    init(_ invocation: Invocation) { (self.invocation, resolver) = (invocation, EndpointResolver(invocation)) }

    private var isOverridden: Bool { resolver.isOverridden }

    /// The selected swarm, or nil if there is certainly none. A manager that is only unreachable is an error.
    func selectedSwarm() async throws -> Cluster? {
        let client: EngineClient = invocation.client
        do throws(SwarmError) {
            if try await client.info().swarm?.state == "inactive", !isOverridden { return nil }
            let cluster: Cluster = try await client.cluster()
            do throws(SwarmError) { _ = try await client.json("/swarmd/features") } catch {
                throw error.code == .notFound
                    ? SwarmError(.notFound, "it is not swarmd") : error
            }
            return cluster
        } catch {
            let isAbsent: Bool = error.isUnreachable && LocalFile.isPlain("/var/lib/swarmd/swarm/node.json") == nil
            let isLocal: Bool = !isOverridden && client.host.description == EngineHost.standard
            if isAbsent, isLocal { return nil }
            throw CommandFailure(
                "cannot add a node to the swarm at \(client.host): \(error.message)\nSelect one of its managers with "
                    + "`swarmctl context use`, or start another swarm with --new-swarm. Nothing was changed.")
        }
    }

    func savedName(of server: Server) -> String? {
        resolver.store.list().contexts.filter { $0.host == "ssh://" + server.address && $0.usesSudo }.map(\.name).min()
    }

    /// Never replaces a context.
    func save(_ server: Server, hostname: String, selects: Bool) throws {
        var name: String? = savedName(of: server)
        if name == nil {
            let base: String = (try? DockerContext.validate(name: hostname)) == nil ? "swarm" : hostname
            var context: DockerContext = DockerContext(name: base, host: "ssh://" + server.address)
            for number in 2... {
                guard resolver.store.contains(context.name) else { break }
                context.name = "\(base)-\(number)"
            }
            context.usesSudo = true
            try resolver.store.save(context)
            name = context.name
            server.report("saved the context \(context.name)")
        }
        guard selects, let name else { return }
        try resolver.store.setCurrent(name)
        server.report("\(name) is now the current context of swarmctl and docker")
        guard isOverridden else { return }
        invocation.console.complain(
            "Warning: DOCKER_HOST, SWARM_HOST, DOCKER_CONTEXT or a flag overrides the current context. Remove it, or "
                + "use `swarmctl --context \(name)`.")
    }
}
