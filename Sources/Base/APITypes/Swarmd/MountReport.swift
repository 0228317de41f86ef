package import SwarmModel

/// The body of `POST /swarmd/mounts/review`: a deployment that has not happened yet.
package struct MountReview: Sendable, Codable {
    package var services: [ServiceSpec]
    /// The names of the services that it removes.
    package var removed: [String]?
    /// The names of the services whose tasks stay, although their specs name networks and secrets in another form.
    package var keepingTasks: [String]?

    package init(services: [ServiceSpec]) { self.services = services }

    enum CodingKeys: String, CodingKey {
        case services = "Services", removed = "Removed", keepingTasks = "KeepingTasks"
    }
}

/// The response of that route, and of `GET /swarmd/mounts`.
package struct MountReport: Sendable, Codable {
    package var mounts: [MountVerdict] = []
    /// What the deployment, or the removal or drain of the node, would put at risk.
    package var warnings: [String] = []

    package init() {}

    enum CodingKeys: String, CodingKey { case mounts = "Mounts", warnings = "Warnings" }
}
