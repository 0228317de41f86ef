package import SwarmCore
package import SwarmModel

/// What one swarm tells a peer about itself. Everything in it is untrusted until ``validate()`` has passed.
package struct PeerCatalog: Sendable, Equatable, Codable {
    package struct Export: Sendable, Hashable, Codable {
        package var name: String
        package var stack: String?
        /// True without a ready task.
        package var isUnready: Bool?

        package init(name: String, stack: String? = nil) { (self.name, self.stack) = (name, stack) }
    }

    package static let maximumExports: Int = SwarmLimit.exports
    /// With the most exports of the longest names, a peer's record still fits into one resource.
    package static let maximumNodes: Int = 2500
    package static let maximumRootBytes: Int = 16 << 10

    package var clusterID: String
    /// PEM. Two roots while one replaces the other.
    package var roots: String
    package var gateways: [GatewayAddress]
    /// Only these nodes may connect, because a removed node keeps its certificate.
    package var nodes: [ObjectID]
    package var exports: [Export]
    package var revision: PeerDirectory.Revision = PeerDirectory.Revision()

    package init(
        clusterID: String, roots: String, gateways: [GatewayAddress], nodes: [ObjectID] = [], exports: [Export] = []
    ) {
        (self.clusterID, self.roots, self.gateways) = (clusterID, roots, gateways)
        (self.nodes, self.exports) = (nodes, exports)
    }

    package func validate() throws(SwarmError) {
        func require(_ condition: Bool, _ problem: String) throws(SwarmError) {
            guard condition else { throw SwarmError(.invalidArgument, "the other swarm sent \(problem)") }
        }
        func isIdentifier(_ text: String) -> Bool { (try? NameRule.checkFile(text)) != nil }
        try require(isIdentifier(clusterID), "an invalid cluster ID")
        try require(roots.utf8.count <= Self.maximumRootBytes, "root certificates of more than 16 KiB")
        try require(!gateways.isEmpty, "no gateway address")
        try require(gateways.count <= GatewayAddress.maximumCount, "more than \(GatewayAddress.maximumCount) gateways")
        try require(nodes.count <= Self.maximumNodes, "more than \(Self.maximumNodes) nodes")
        try require(nodes.allSatisfy(isIdentifier), "an invalid node ID")
        try require(exports.count <= Self.maximumExports, "more than \(Self.maximumExports) services")
        try require(Set(exports.map { $0.name.lowercased() }).count == exports.count, "a service twice")
        try require(
            exports.allSatisfy { (try? NameRule.checkService($0.name)) != nil && $0.stack.map(isIdentifier) != false },
            "an invalid name of a service or stack")
    }

    /// The services that are exported to a peer, by name. Only the first ``maximumExports`` go into a catalog.
    package static func exports(of services: some Sequence<ServiceSpec>, to peer: String) -> [Export] {
        services.filter { PeerAccess.isExported($0.labels, to: peer) }.map { spec in
            // The stack's label is free text, and one odd value must not make the peer refuse the catalog.
            let stack: String? = spec.labels?[StackLabel.namespace]
            return Export(name: spec.name, stack: (try? NameRule.checkFile(stack ?? "")) == nil ? nil : stack)
        }.sorted { $0.name < $1.name }
    }
}
