/// Services and what they extend. Their sizes are known before anything is merged, so a refusal copies nothing.
struct Inheritance {
    struct Member {
        /// Without its `extends`.
        fileprivate var service: Value
        /// The index of the member that it has not been merged with yet.
        fileprivate var base: Int?
        /// Overridden values count too.
        var extent: Extent
        /// What those get that extend it.
        fileprivate var inherited: Value?
    }

    /// Each stands after its base.
    private(set) var members: [Member] = []
    /// The indices of the members, by file and name.
    var indices: [String: [String: Int]] = [:]
    private var mergedCount = 0

    /// - Returns: the new member's index.
    mutating func add(_ service: Value, named name: String, in path: String, extending base: Int?) -> Int {
        var member = Member(service: service, base: base, extent: Extent(of: service))
        if let base { member.extent.add(members[base].extent) }
        indices[path, default: [:]][name] = members.count
        members.append(member)
        return members.count - 1
    }

    /// A member's service, over all that it extends.
    mutating func merged(_ index: Int) -> Value {
        while mergedCount <= index {
            if let base = members[mergedCount].base {
                let inherited = members[base].inherited ?? members[base].service.withoutDirectives
                members[base].inherited = inherited
                members[mergedCount].service = Merge(dialect: .specification)
                    .service(inherited, members[mergedCount].service)
            }
            mergedCount += 1
        }
        return members[index].service
    }
}
