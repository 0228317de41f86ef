/// One item of `GET /swarmd/addresses`: a published port or a host of the edge, and whether it leads to a listener.
package struct ServiceAddress: Sendable, Equatable, Codable {
    /// `*:8080/tcp` or `https://shop.example.com`.
    package var address: String
    package var service: String
    /// `listening`, `starting`, `degraded`, `unreachable` or `unknown`.
    package var state: String
    package var problem: String?
    /// For HTTPS: `valid until 2027-03-31`, or why there is no valid one.
    package var certificate: String?

    package init(_ address: String, service: String, state: String, problem: String? = nil) {
        (self.address, self.service, self.state, self.problem) = (address, service, state, problem)
    }

    enum CodingKeys: String, CodingKey {
        case address = "Address", service = "Service", state = "State", problem = "Problem"
        case certificate = "Certificate"
    }
}
