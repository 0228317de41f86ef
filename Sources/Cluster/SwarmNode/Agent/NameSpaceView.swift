package import NameService

/// What resolvers must know: the names, and which container may see which networks.
package struct NameSpaceView: Sendable, Equatable {
    package var directory: ServiceDirectory
    package var scopes: [String: ResolverScope]
    /// Per container: nameservers that replace the host's.
    package var upstreams: [String: [String]]

    package init(
        directory: ServiceDirectory = ServiceDirectory(networks: [:]), scopes: [String: ResolverScope] = [:],
        upstreams: [String: [String]] = [:]
    ) {
        (self.directory, self.scopes, self.upstreams) = (directory, scopes, upstreams)
    }
}
