import ContainerdRuntime
import DNSServer
import Logging
import NameService
import SwarmCore
import SwarmNode
import Synchronization

/// Opens the containers' DNS sockets, and gives them to the keeper together with the records.
actor ContainerResolvers {
    nonisolated let keeper: KeeperSupervisor
    private let namespacePath: @Sendable (String) -> String
    private let logger: Logger
    private var resolvers: [String: KeeperState.Resolver]
    /// The containers whose sockets come from an earlier daemon, until their rules are written again.
    private var inherited: Set<String>
    /// The last view, while `resolvers` matches it completely. Most views differ from it only in their records.
    private var served: NameSpaceView?
    /// The same once the keeper has its records too.
    private nonisolated let synchronized: Mutex<NameSpaceView?> = Mutex(nil)

    init(_ keeper: KeeperSupervisor, namespacePath: @escaping @Sendable (String) -> String, logger: Logger) async {
        let found: [String: KeeperState.Resolver] = await keeper.currentState().resolvers
        (self.keeper, self.namespacePath, self.logger) = (keeper, namespacePath, logger)
        (resolvers, inherited) = (found, Set(found.keys))
    }

    nonisolated func isServing(_ view: NameSpaceView) -> Bool { synchronized.withLock { $0 == view } }

    /// Replaces the records, and closes the resolvers that `view` does not list, so that their namespaces can go.
    func withdraw(allBut view: NameSpaceView) async {
        synchronized.withLock { $0 = nil }
        await keeper.update(directory: view.directory, close(allBut: view))
    }

    /// Also opens the missing resolvers. Returns the reason for each container where that failed.
    func serve(_ view: NameSpaceView) async -> [String: String] {
        var changes: [KeeperMessage] = close(allBut: view)
        var failures: [String: String] = [:]
        let isServed: Bool = served?.scopes == view.scopes && served?.upstreams == view.upstreams
        for (id, scope) in isServed ? [:] : view.scopes {
            let present: KeeperState.Resolver? = resolvers[id]
            let settings: ResolverSettings = ResolverSettings(
                namespace: present?.settings.namespace ?? namespacePath(id), scope: scope,
                upstreams: view.upstreams[id] ?? [])
            do throws(SwarmError) {
                if inherited.remove(id) != nil { try present?.sockets.restoreRedirect(inNamespace: settings.namespace) }
                guard present?.settings != settings else { continue }
                let descriptors: [SharedDescriptor] =
                    if let present { present.descriptors } else { try Self.open(inNamespace: settings.namespace) }
                resolvers[id] = KeeperState.Resolver(settings: settings, descriptors: descriptors)
                changes.append(KeeperMessage(.resolver(containerID: id, settings: settings), descriptors))
            } catch {
                failures[id] = "\(error)"
                logger.warning(
                    "failed to start a container's DNS resolver",
                    metadata: ["container.id": "\(id)", "error": "\(error)"])
            }
        }
        served = failures.isEmpty ? view : nil
        await keeper.update(directory: view.directory, changes)
        if failures.isEmpty { synchronized.withLock { $0 = view } }
        return failures
    }

    private func close(allBut view: NameSpaceView) -> [KeeperMessage] {
        guard served?.scopes != view.scopes else { return [] }
        served = nil
        let closed: [String] = resolvers.keys.filter { view.scopes[$0] == nil }
        for id in closed { resolvers[id] = nil }
        inherited.subtract(closed)
        return closed.map { KeeperMessage(.resolverClosed(containerID: $0)) }
    }

    private static func open(inNamespace path: String) throws(SwarmError) -> [SharedDescriptor] {
        let sockets: ResolverSockets = try ResolverSockets.open(inNamespace: path)
        return [sockets.datagram, sockets.stream].compactMap(SharedDescriptor.init)
    }
}
