package import NameService

/// What one container's resolver needs besides its sockets and the records.
package struct ResolverSettings: Sendable, Equatable, Codable {
    /// The path of the container's network namespace.
    package let namespace: String
    let scope: ResolverScope
    /// Servers that replace the host's.
    let upstreams: [String]

    package init(namespace: String, scope: ResolverScope, upstreams: [String]) {
        (self.namespace, self.scope, self.upstreams) = (namespace, scope, upstreams)
    }
}
