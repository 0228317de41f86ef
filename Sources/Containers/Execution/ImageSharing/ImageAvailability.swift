package import SwarmCore
import SwarmModel

/// What one node has of an image.
package struct ImagePresence: Sendable, Equatable, Codable {
    /// Its offers that match the image.
    package var offered: ImageInventory
    /// Whether it could run the image itself. It offers none that it has pulled.
    package var isPresent: Bool
    /// For a tag that was copied from another node, the manager that owns it.
    package var tagOwner: String?
    /// Whether it has other images of that repository that come from no registry.
    package var hasUnpushedVersions: Bool

    package init(offered: ImageInventory, isPresent: Bool, tagOwner: String? = nil, hasUnpushedVersions: Bool) {
        (self.offered, self.isPresent, self.tagOwner) = (offered, isPresent, tagOwner)
        self.hasUnpushedVersions = hasUnpushedVersions
    }
}

/// Whether tasks could get an image. It counts as gone only if every place that could have it has said no.
package struct ImageAvailability: Sendable {
    package enum Verdict: Sendable, Equatable {
        case available
        /// With a warning.
        case doubtful(String)
        /// With the reason.
        case gone(String)
    }

    private static let maximumNames: Int = 5

    private let key: ImageKey
    private let stack: String?
    private var survey: ImageSurvey = ImageSurvey()
    private var answers: [(node: ImageHolder, presence: ImagePresence)] = []
    private var silent: [String] = []

    package init(of key: ImageKey, stack: String?) { (self.key, self.stack) = (key, stack) }

    /// `presence` is nil if the node did not answer.
    package mutating func add(_ node: ImageHolder, _ presence: ImagePresence?) {
        survey.add(node, presence?.offered)
        if let presence { answers.append((node, presence)) } else { silent.append(node.hostname) }
    }

    /// Whether tasks need no registry: a node shares the image, or each has it.
    package var isInSwarm: Bool {
        Set(answers.map(\.presence.offered.architecture)).contains { survey.locate(key, architecture: $0).image != nil }
            || !answers.isEmpty && holders.count == answers.count
    }

    /// `failure` is what the image's registry answered, or nil if it has the image.
    package func verdict(registry failure: SwarmError?) -> Verdict {
        guard let failure, !isInSwarm else { return .available }
        let isAbsent: Bool = failure.code == .notFound || isInNoRegistry
        let registry: String =
            isAbsent ? "no registry is known to have it" : "its registry did not confirm it (\(failure.description))"
        if !holders.isEmpty {
            return .doubtful("image \(key) may be missing on nodes other than \(Self.list(holders)): \(registry)")
        }
        guard silent.isEmpty else {
            return .doubtful("image \(key) may be gone: \(registry), and \(Self.list(silent)) did not answer")
        }
        guard isAbsent else { return .doubtful("image \(key) may be gone: no node has it, and \(registry)") }
        return .gone(
            "image \(key) is gone: no node has it, and \(registry). Build or load it on a manager, or push it again")
    }

    /// A copy of a tag does not outlive its owner's removal of the tag.
    private var holders: [String] {
        let managers: Set<String> = Set(answers.filter(\.node.isManager).map(\.node.nodeID))
        return answers.filter { $0.presence.isPresent && !managers.contains($0.presence.tagOwner ?? "") }
            .map(\.node.hostname)
    }

    /// The name of a built or loaded image reads like one of Docker Hub, which answers for an unknown repository as
    /// for a private one, or cannot be reached at all. So the swarm's own images decide.
    private var isInNoRegistry: Bool {
        guard key.kind != .id else { return true }
        guard let reference = ImageReference(key.name), reference.domain == ImageReference.defaultDomain else {
            return false
        }
        return answers.contains(where: \.presence.hasUnpushedVersions)
            || stack.map { reference.path.hasPrefix("library/\($0.lowercased())_") } == true
    }

    private static func list(_ names: [String]) -> String {
        let more: String = names.count > maximumNames ? " and \(names.count - maximumNames) more" : ""
        return names.sorted().prefix(maximumNames).joined(separator: ", ") + more
    }
}
