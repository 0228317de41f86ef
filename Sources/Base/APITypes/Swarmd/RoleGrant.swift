/// A role for a name: the body of `POST /swarmd/tokens`, and an entry of `/swarmd/certificate-roles`.
package struct RoleGrant: Sendable, Codable {
    package var name: String
    /// Text, so that the daemon decides which roles exist.
    package var role: String
    /// Nil for the whole swarm.
    package var stacks: [String]?
    /// Only for tokens. A duration such as `24h`, so that the client's clock does not matter.
    package var expires: String?

    package init(name: String, role: String, stacks: [String]?) {
        (self.name, self.role, self.stacks) = (name, role, stacks)
    }

    package enum CodingKeys: String, CodingKey, CaseIterable {
        case name = "Name"
        case role = "Role"
        case stacks = "Stacks"
        case expires = "Expires"
    }
}
