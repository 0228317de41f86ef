/// Something deployed that the newest feature level would close or restrict. An admin confirms these first.
package struct PendingChange: Sendable, Equatable, Codable {
    package static let confirmCommand: String = "swarmctl swarm features --confirm"
    private static let maximumListed: Int = 5

    /// Such as `service shop_web` or `node server1`.
    package var subject: String
    /// What changes, as a sentence that names the subject.
    package var text: String
    /// How to keep the subject working.
    package var remedy: String

    package init(subject: String, text: String, remedy: String) {
        (self.subject, self.text, self.remedy) = (subject, text, remedy)
    }

    /// The warning that each deployment gets. It is nil without changes.
    package static func warning(_ changes: [PendingChange]) -> String? {
        guard !changes.isEmpty else { return nil }
        var listed: [String] = changes.prefix(maximumListed).map(\.text)
        if changes.count > listed.count { listed.append("and \(changes.count - listed.count) more") }
        return "at feature level \(FeatureLevel.newest), \(listed.joined(separator: "; ")). With swarmctl 0.6, "
            + "`swarm features` says how to prepare. Once all nodes are upgraded, an admin runs `\(confirmCommand)`"
    }

    enum CodingKeys: String, CodingKey {
        case subject = "Subject"
        case text = "Text"
        case remedy = "Remedy"
    }
}
