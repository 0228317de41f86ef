/// The answer of `POST /swarmd/image-access`: whether a service's tasks would lack a registry login.
package struct ImageAccessReport: Sendable, Codable {
    package enum Access: String, Sendable, Codable {
        /// The tasks get the image with the login that they would have.
        case granted
        /// The registry refuses that login, but some nodes may get the image without it.
        case partial
        /// The registry refuses that login, and no node that may run a task gets the image without it.
        case refused
        /// The registry has failed in another way, or says that it lacks the image.
        case unknown
    }

    package var access: Access
    /// The registry's words.
    package var error: String?

    package init(_ access: Access, error: String? = nil) { (self.access, self.error) = (access, error) }

    enum CodingKeys: String, CodingKey { case access = "Access", error = "Error" }
}
