import BuildPlanning
import SwarmCore

/// What the steps of one build share.
struct BuildEnvironment: Sendable {
    let job: BuildJob
    let node: any BuildNode
    let workspace: Workspace
    let context: FileTree
    /// Of `RUN` steps. Nil for the node's network.
    let network: BuildNetwork?
    /// The node's, for git and downloads.
    let proxies: [String: String]

    var options: BuildOptions { job.options }
    /// As in BuildKit, `ADD` fetches from the node, unless a policy forbids that. For a cloud's metadata service, the
    /// rules of the build's network decide.
    func fetchingNetwork(for url: String) -> BuildNetwork? {
        node.forbidsHostNetwork || MetadataService.isHost(ofURL: url) ? network : nil
    }
}
