/// The body of `POST /swarmd/peers/{id}`, which takes a token, and of `POST /swarmd/peers/{id}/token`, which makes one.
package struct PeerRequest: Sendable, Codable {
    package var token: String?
    /// The lifetime of a new token, such as `1h`.
    package var expires: String?
    package var gateways: [String]?

    package init(token: String? = nil, expires: String? = nil, gateways: [String]? = nil) {
        (self.token, self.expires, self.gateways) = (token, expires, gateways)
    }

    enum CodingKeys: String, CodingKey { case token = "Token", expires = "Expires", gateways = "Gateways" }
}
