import SwarmCore

/// What the nodes said about their images, and the decisions that follow from it.
package struct ImageSurvey: Sendable {
    /// The number of nodes that keep an image which a service or revision needs.
    package static let copies: Int = 2
    private static let maximumHolders: Int = 16
    private static let maximumSilent: Int = 5

    private struct Answer {
        var node: ImageHolder
        var inventory: ImageInventory
    }

    private struct Copy {
        var node: ImageHolder
        var image: SharedImage
    }

    private var answers: [String: Answer] = [:]
    private var silent: [String] = []

    package init() {}

    /// The inventory is nil if the node did not answer.
    package mutating func add(_ node: ImageHolder, _ inventory: ImageInventory?) {
        guard let inventory else { return silent.append(node.hostname) }
        answers[node.nodeID] = Answer(node: node, inventory: inventory)
    }

    /// Where a node of that architecture can get the image.
    package func locate(_ key: ImageKey, architecture: String) -> ImageLocation {
        var location: ImageLocation = ImageLocation()
        location.managers = answers.values.filter(\.node.isManager).map(\.node.nodeID).sorted()
        location.silent = Array(silent.sorted().prefix(Self.maximumSilent))
        let found: [Copy] = candidates(for: key).filter { !key.isTag || $0.image.architecture == architecture }
        guard let best = found.first else { return location }
        location.image = best.image
        location.image?.tagOwner = key.isTag ? best.image.tagOwner ?? best.node.nodeID : nil
        location.holders = found.filter { $0.image.digest == best.image.digest }.prefix(Self.maximumHolders).map(\.node)
        return location
    }

    /// The nodes that must not remove the image. Every node gets the same answer, so removals that run on all nodes at
    /// once leave these copies.
    package func keepers(of key: ImageKey) -> [ImageHolder] {
        current(for: key).prefix(Self.copies).map(\.node)
    }

    /// The nodes that could take another copy, the best first. Empty if the image has enough copies, or none.
    package func copyTargets(for key: ImageKey) -> [ImageHolder] {
        let copies: [Copy] = current(for: key)
        guard let image = copies.first?.image, copies.count < Self.copies else { return [] }
        func rank(_ answer: Answer) -> (Int, Int, String) {
            (answer.node.isManager ? 0 : 1, answer.inventory.images.count, answer.node.nodeID)
        }
        return answers.values.filter { answer in
            answer.inventory.architecture == image.architecture && (answer.node.isManager || !key.isTag)
                && !copies.contains { $0.node.nodeID == answer.node.nodeID }
        }.sorted { rank($0) < rank($1) }.map(\.node)
    }

    /// Leaves out copies of a tag that has since moved to another image.
    private func current(for key: ImageKey) -> [Copy] {
        let found: [Copy] = candidates(for: key)
        return found.filter { !key.isTag || $0.image.tagOwner == nil || $0.image.digest == found[0].image.digest }
    }

    /// For a tag, originals come before copies and newer before older. Otherwise managers come first.
    private func candidates(for key: ImageKey) -> [Copy] {
        var found: [Copy] = []
        for answer in answers.values where answer.node.isManager || !key.isTag {
            guard let image = answer.inventory.images.first(where: key.matches) else { continue }
            if key.isTag, let owner = image.tagOwner, hasRemoved(key, owner) { continue }
            found.append(Copy(node: answer.node, image: image))
        }
        func rank(_ copy: Copy) -> (Int, Int64, String) {
            guard key.isTag else { return (copy.node.isManager ? 0 : 1, 0, copy.node.nodeID) }
            return (copy.image.tagOwner == nil ? 0 : 1, ~copy.image.namedAt.nanoseconds, copy.node.nodeID)
        }
        return found.sorted { rank($0) < rank($1) }
    }

    /// A copy of a tag outlives its owner, but not the owner's removal of the tag.
    private func hasRemoved(_ key: ImageKey, _ owner: String) -> Bool {
        guard let answer = answers[owner], answer.node.isManager else { return false }
        return !answer.inventory.images.contains { key.matches($0) && $0.tagOwner == nil }
    }
}
