/// A service that uses a secret, and its tasks from before the last rotation of one of its secrets.
package struct SecretUser: Sendable, Equatable, Codable {
    package var id: ObjectID
    package var name: String
    /// The names of those that are meant to run.
    package var outdatedTasks: [String] = []
    /// The names of those that have been told to stop, and have not confirmed it.
    package var stoppingTasks: [String] = []

    package init(id: ObjectID, name: String) { (self.id, self.name) = (id, name) }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case outdatedTasks = "OutdatedTasks"
        case stoppingTasks = "StoppingTasks"
    }
}
