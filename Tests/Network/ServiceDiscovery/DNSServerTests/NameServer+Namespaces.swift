import Glibc
import NameService
import SwarmCore

@testable import DNSServer

extension NameServer {
    /// Attaches containers whose IDs are the names of their namespaces.
    func attach(_ scopes: [String: ResolverScope], upstreams: [String: [String]]) async throws {
        for (id, scope) in scopes {
            let settings = ResolverSettings(namespace: "/run/netns/" + id, scope: scope, upstreams: upstreams[id] ?? [])
            // An attached container keeps its sockets.
            let sockets =
                containerIDs.contains(id)
                ? ResolverSockets(datagram: -1, stream: -1) : try ResolverSockets.open(inNamespace: settings.namespace)
            defer { for descriptor in [sockets.datagram, sockets.stream] { close(descriptor) } }
            try await attach(id, settings, sockets: sockets)
        }
    }

    func shutdown() { for id in containerIDs { detach(id) } }
}
