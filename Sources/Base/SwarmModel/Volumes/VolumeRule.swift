/// What a node checks before it gives a task a volume that already exists there.
///
/// Volumes are local to nodes, so the leader cannot know what lies behind a name. It sets this rule on a service that
/// an enforced admission level applies to.
package struct VolumeRule: Sendable, Hashable, Codable {
    /// The stack that the volumes must belong to; nil for a service outside stacks.
    package var stack: String?
    /// The volumes that an admin has shared with the stack. A name may end in `*`.
    package var shared: [String]

    package init(stack: String?, shared: [String]) { (self.stack, self.shared) = (stack, shared) }

    /// Whether the rule applies to the volume. The leader has already judged the names outside the stack's prefix.
    package func covers(_ volume: String) -> Bool {
        guard stack.map({ volume.hasPrefix($0 + "_") }) ?? true else { return false }
        return !shared.contains { $0.hasSuffix("*") ? volume.hasPrefix($0.dropLast()) : volume == $0 }
    }

    enum CodingKeys: String, CodingKey {
        case stack = "Stack"
        case shared = "Shared"
    }
}
