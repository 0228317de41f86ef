/// Whose share of a ``SharedPool`` a claim uses.
package enum PoolOwner: Sendable, Hashable {
    /// The claim counts in the share of each of these stacks, so tokens with overlapping limits gain nothing.
    case stacks([String])
    /// Those with one share together that is no stack's. The name is shown, such as `the role viewer`.
    case group(String)
    /// May use the reserved places.
    case admin

    package static let noStack: PoolOwner = .group("work outside stacks")

    /// The owner of work on an object of this stack.
    package init(stack: String?) { self = stack.map { .stacks([$0]) } ?? .noStack }

    /// The owners with one share each, in all of which a claim counts.
    var accounts: [PoolOwner] {
        guard case .stacks(let names) = self, names.count > 1 else { return [self] }
        return Set(names).map { .stacks([$0]) }
    }

    var name: String {
        switch self {
        case .stacks(let names): names.count == 1 ? "stack \(names[0])" : "one of your stacks"
        case .group(let name): name
        case .admin: "the admins"
        }
    }
}
