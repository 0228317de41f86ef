package import SwarmCore

/// The response of `GET /swarmd/identity`: all that a verifier needs, and nothing secret.
package struct IdentityTrust: Sendable, Codable, Equatable {
    package var issuer: String
    /// The roots in PEM. In all three lists, the one that signs comes first.
    package var bundle: String
    /// The token keys as JSON Web Keys.
    package var keys: [[String: String]]
    /// The same in PEM.
    package var publicKeys: [String]

    package init(issuer: String, bundle: String, keys: [[String: String]], publicKeys: [String]) {
        (self.issuer, self.bundle, self.keys, self.publicKeys) = (issuer, bundle, keys, publicKeys)
    }

    enum CodingKeys: String, CodingKey {
        case issuer = "Issuer", bundle = "Bundle", keys = "Keys", publicKeys = "PublicKeys"
    }
}

/// The body of `POST /swarmd/identity`.
package struct IdentitySettings: Sendable, Codable {
    /// Nil keeps it, and an empty one restores the default.
    package var issuer: String?

    package init(issuer: String? = nil) { self.issuer = issuer }

    enum CodingKeys: String, CodingKey { case issuer = "Issuer" }
}

/// One element of `GET /swarmd/identity/tasks`.
package struct TaskIdentityStatus: Sendable, Codable, Equatable {
    package enum State: String, Sendable, Codable {
        /// `refused`: managers do not sign for the task. `unknown`: its node did not answer.
        case current, renewing, failing, refused, unknown
    }

    package var id: String
    package var task: String
    package var node: String
    package var state: State = .unknown
    package var identity: String?
    /// Of the token if there is one, since that ends first.
    package var expiresAt: Timestamp?
    package var error: String?

    package init(id: String, task: String, node: String) { (self.id, self.task, self.node) = (id, task, node) }

    /// Whether a change of the keys could cut the task off.
    package var isBehind: Bool { state != .current && state != .refused }
    package var summary: String { "\(task) on \(node): \(error ?? state.rawValue)" }

    enum CodingKeys: String, CodingKey {
        case id = "ID", task = "Task", node = "Node", state = "State", identity = "Identity", expiresAt = "ExpiresAt",
            error = "Error"
    }
}
