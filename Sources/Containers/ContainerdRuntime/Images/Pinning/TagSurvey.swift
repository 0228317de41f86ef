import SwarmCore

/// What the nodes said about one tag, and which of their images the tag stands for.
package struct TagSurvey: Sendable {
    package struct Choice: Sendable, Equatable {
        package var image: TagReport.Image
        /// The node that has ``image``.
        package var holder: String
        package var state: TagState
        /// The manager that keeps ``state``. Nil if only copies are left.
        package var owner: String?
    }

    private struct Answer {
        var node: String
        var isManager: Bool
        var report: TagReport
    }

    /// The digests to which services have pinned the tag.
    private let deployed: [String]
    private var answers: [Answer] = []
    private var hasSilentManager: Bool = false

    package init(deployed: [String]) { self.deployed = deployed }

    /// The report is nil if the node did not answer. Add the asking node first.
    package mutating func add(_ node: String, isManager: Bool, _ report: TagReport?) {
        guard let report else { return hasSilentManager = hasSilentManager || isManager }
        answers.append(Answer(node: node, isManager: isManager, report: report))
    }

    /// Whether a worker's copy of a deployed digest could change the choice.
    package var needsWorkers: Bool {
        guard hasSilentManager || newestOriginal?.state.source == .node else { return false }
        return deployed.contains { digest in !images.contains { $0.digest == digest } }
    }

    /// Nil if the tag stands for the registry's image.
    ///
    /// The last manager that has made, pulled or pushed the tag decides. Workers do not, because content cannot prove
    /// that a tag belongs to it.
    package var choice: Choice? {
        let original: (node: String, state: TagState, image: TagReport.Image?)? = newestOriginal
        if let orphan = newestOrphan, original.map({ $0.state.since < orphan.state.since }) ?? true { return orphan }
        guard let original, original.state.source == .node, let newest = original.image else { return nil }
        // One digest would take the service off the nodes that have loaded the tag for their own processors.
        guard newest.isBuilt || answers.allSatisfy({ ($0.report.image ?? newest).architecture == newest.architecture })
        else { return nil }
        let equals: [Choice] = answers.compactMap { answer in
            guard answer.isManager, answer.report.state?.source == .node, let image = answer.report.image,
                image.hasContent(of: newest)
            else { return nil }
            return Choice(image: image, holder: answer.node, state: original.state, owner: original.node)
        }
        return equals.first { deployed.contains($0.image.digest) } ?? equals.first
    }

    /// Whether that digest is of an image that was loaded, imported or committed, and is in no registry.
    package func isLoaded(_ digest: String) -> Bool {
        images.contains { $0.digest == digest && $0.isShared && !$0.isBuilt }
    }

    private var images: [TagReport.Image] {
        answers.flatMap { $0.report.versions + [$0.report.image].compactMap(\.self) }
    }

    private var newestOriginal: (node: String, state: TagState, image: TagReport.Image?)? {
        answers.filter(\.isManager).compactMap { answer in
            answer.report.state.map { (node: answer.node, state: $0, image: answer.report.image) }
        }.max { ($0.state.since, $0.node) < ($1.state.since, $1.node) }
    }

    /// A deployed digest whose manager is down or gone. It counts as made when its first copy was, so that an older
    /// image on another manager does not replace it.
    private var newestOrphan: Choice? {
        let originals: Set<String> = Set(images.filter { !$0.isCopy }.map(\.digest))
        let copies: [Choice] = answers.flatMap { answer in
            answer.report.versions.filter { !originals.contains($0.digest) }.map { image in
                var state: TagState = TagState(.node, digest: image.digest, since: image.namedAt)
                // Its manager may have pushed and removed it, so any other digest in the registry counts as a move.
                if !hasSilentManager { state.registryDigest = image.digest }
                return Choice(image: image, holder: answer.node, state: state)
            }
        }
        return deployed.compactMap { digest in
            copies.filter { $0.image.digest == digest }.min { $0.state.since < $1.state.since }
        }.max { $0.state.since < $1.state.since }
    }
}
