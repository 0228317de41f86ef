/// A node's question which of its images the swarm's services and their revisions name.
package struct ImageUseQuery: Sendable, Equatable, Codable {
    /// The most images that one call asks about.
    package static let maximumImages: Int = 200

    /// Each in the form of ``ImageKey/name``.
    package var names: Set<String> = []
    package var ids: Set<String> = []
    /// Those of the names that are tags copied from a manager.
    package var copiedTags: Set<String> = []
    /// By repository, the digest of the login that the node has. So no login is sent to a node without a task.
    package var logins: [String: String] = [:]

    package init() {}

    /// The names and IDs that a service's image may stand for. It may be the beginning of an ID.
    package func matches(of reference: String) -> [String] {
        let digits: Substring = reference.hasPrefix("sha256:") ? reference.dropFirst(7) : reference[...]
        let mayBeID: Bool = !digits.isEmpty && digits.allSatisfy(\.isHexDigit)
        let found: [String] = mayBeID ? ids.filter { $0.dropFirst(7).hasPrefix(digits) }.sorted() : []
        guard let name = ImageKey(reference)?.name, names.contains(name) else { return found }
        return found + [name]
    }
}

/// How services and revisions use one name or ID of an image.
package struct ImageUse: Sendable, Equatable, Codable {
    /// Whether a service names it now, and not only a revision.
    package var isCurrent: Bool
    /// Whether all of them have the login of the query.
    package var hasLogin: Bool

    package init(isCurrent: Bool, hasLogin: Bool) { (self.isCurrent, self.hasLogin) = (isCurrent, hasLogin) }
}
