package import BuildPlanning
package import SwarmCore
package import SwarmModel

/// What one build needs from its node and its caller.
package protocol BuildNode: Sendable {
    /// Whether the build may not reach the node's files.
    var forbidsHostPaths: Bool { get }
    /// Whether even git must stay off the node's network.
    var forbidsHostNetwork: Bool { get }
    /// Makes a base image present, applies the image policies, and returns the reference to read it by.
    func baseImage(_ name: String, pulls: Bool) async throws -> String
    /// Applies the image policies to the result, before any tag moves to it.
    func admit(result image: String, digest: String) async throws
    /// Nil if the build may use every image of the node.
    func rule(forImage reference: String) -> ImageRule?
    /// Creates a network namespace on the build's network, or with no link at all.
    func openNetwork(id: String, isConnected: Bool) async throws(SwarmError) -> (namespace: String, resolvConf: String)
    func closeNetwork(id: String) async
    /// Fetches what the client has not sent with its request. It is called once the steps are known.
    func supply(_ needs: BuildNeeds, to job: BuildJob) async throws
    /// Sends progress to the client.
    func report(_ progress: BuildProgress) async throws
}

extension BuildNode {
    package func report(_ text: String) async throws { try await report(.output(text)) }
}

package struct BuiltImage: Sendable {
    package var id: String
    /// Of the manifest.
    package var digest: String
}
