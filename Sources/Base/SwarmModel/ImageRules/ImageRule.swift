package import SwarmCore

/// What a node checks before a stack runs an image, or builds on it.
///
/// The leader cannot know which image lies behind a name, a digest or an ID. It judges the names, and sets this rule on
/// the services of limited callers.
package struct ImageRule: Sendable, Hashable, Codable {
    /// Marks an image that was built in the swarm.
    package static let builtLabel = "com.swarmd.built"
    /// The stack that an image was built for. The builder sets it last, so a Dockerfile cannot forge it.
    package static let stackLabel = "com.swarmd.built.stack"

    /// How the node found the image.
    package enum Source: Sendable {
        case id, localName
        /// A name that was pulled or pushed, so that the registry decides who may have the image.
        case registry
    }

    package var stack: String
    /// The references that the stack may use, whoever built them.
    package var granted: [String] = []
    /// The references whose names are another stack's. That decides for images without ``stackLabel``.
    package var foreign: [String] = []

    package init(stack: String) { self.stack = stack }

    /// Throws if the image with these labels was built for somebody else.
    package func check(_ reference: String, labels: [String: String]?, source: Source) throws(SwarmError) {
        let owner = labels?[Self.stackLabel]
        guard labels?[Self.builtLabel] == "true", owner != stack, source != .registry, !granted.contains(reference),
            owner != nil || source == .id || foreign.contains(reference)
        else { return }
        let name = source == .id ? "NAME" : ImageReference(reference)?.familiarName ?? reference
        let grant: String? = PolicyRemedy.sharing("image", name, with: stack)?.advice
        throw SwarmError(
            .permissionDenied,
            "cannot use image \(reference): it was not built for stack \(stack). Build it for this stack"
                + (grant.map { ", or \($0) and deploy it by that name again" } ?? ""))
    }

    enum CodingKeys: String, CodingKey { case stack = "Stack", granted = "Granted", foreign = "Foreign" }
}
