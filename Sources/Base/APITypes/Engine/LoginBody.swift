/// The body of `POST /auth`, whose names are in lower case on the wire.
package struct LoginBody: Sendable, Codable {
    package var username: String?
    package var password: String?
    package var serveraddress: String?
    package var identitytoken: String?

    package init(username: String, password: String, server: String) {
        (self.username, self.password, serveraddress) = (username, password, server)
    }
}
