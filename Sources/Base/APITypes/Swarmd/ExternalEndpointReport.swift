/// The response of `GET /swarmd/services/{id}/external`: the state of a service's outside addresses on each node.
package struct ExternalEndpointReport: Sendable, Codable {
    /// One node's verdict on one address.
    package struct Verdict: Sendable, Equatable, Codable {
        package var address: String
        /// The node's host name; the manager fills it in.
        package var node: String
        package var isReady: Bool
        package var reason: String?

        package init(address: String, node: String = "", isReady: Bool, reason: String? = nil) {
            (self.address, self.node, self.isReady, self.reason) = (address, node, isReady, reason)
        }

        enum CodingKeys: String, CodingKey {
            case address = "Address", node = "Node", isReady = "Ready", reason = "Reason"
        }
    }

    package var verdicts: [Verdict]
    /// The host names of nodes that are up but did not respond.
    package var silentNodes: [String]

    package init(verdicts: [Verdict] = [], silentNodes: [String] = []) {
        (self.verdicts, self.silentNodes) = (verdicts, silentNodes)
    }

    enum CodingKeys: String, CodingKey { case verdicts = "Verdicts", silentNodes = "SilentNodes" }
}
