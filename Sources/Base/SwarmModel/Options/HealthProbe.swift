/// A task's `health.*` options, as its container keeps them.
package struct HealthProbe: Sendable, Equatable, Codable {
    package let tcpPort: UInt16?
    /// `PORT/PATH`.
    private let http: String?
    /// Tried when nothing listens on the task's loopback address.
    package let addresses: [String]

    package var httpTarget: HTTPProbeTarget? { http.flatMap { HTTPProbeTarget($0) } }

    /// Fails if the options have no such check.
    package init?(_ options: ServiceOptions, addresses: [String]) {
        guard options.hasHealthProbe else { return nil }
        (tcpPort, http, self.addresses) = (options.healthTCP, options.healthHTTP?.description, addresses)
    }
}
