/// Where a field is in the two objects that are compared.
struct FieldPlace {
    enum Step: Equatable {
        /// Under Docker's name.
        case member(String)
        /// A key of the user's, or the identity of a list's item.
        case name(String)
    }

    /// An item of a list of objects, or a service's mode. Several of its fields may be one word of a stack file.
    struct Item {
        var steps: [Step]
        var old: Value?
        var new: Value?
    }

    private(set) var path: String = ""
    private(set) var steps: [Step] = []
    private(set) var item: Item?

    /// The last member's name.
    var member: String { if case .member(let name) = steps.last { name } else { "" } }

    func adding(_ step: Step) -> FieldPlace {
        var place: FieldPlace = self
        place.steps.append(step)
        switch step {
        case .member(let name): place.path += path.isEmpty ? name : ".\(name)"
        case .name(let name): place.path += "[\(name)]"
        }
        return place
    }

    func asItem(_ old: Value?, _ new: Value?) -> FieldPlace {
        var place: FieldPlace = self
        place.item = Item(steps: steps, old: old, new: new)
        return place
    }
}
