import HashTreeCollections
import SwarmModel

/// A set of IDs that can say which of them were inserted, inserted again or removed since an earlier copy of itself.
///
/// Each insertion has an identity instead of a log index. So the changes of a draft count too, and those of a plan that
/// was rejected are never taken for later ones.
struct ChangeSet: Sendable {
    final class Mark: Sendable, Hashable {
        let id: ObjectID

        init(_ id: ObjectID) { self.id = id }

        static func == (left: Mark, right: Mark) -> Bool { left === right }
        func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }

    private var marksByID: TreeDictionary<ObjectID, Mark> = [:]
    private var marks: TreeSet<Mark> = []

    /// In no order.
    var ids: TreeDictionary<ObjectID, Mark>.Keys { marksByID.keys }
    var count: Int { marksByID.count }

    subscript(id: ObjectID) -> Mark? { marksByID[id] }

    mutating func insert(_ id: ObjectID) {
        let mark: Mark = Mark(id)
        if let former = marksByID.updateValue(mark, forKey: id) { marks.remove(former) }
        marks.insert(mark)
    }

    mutating func remove(_ id: ObjectID) { if let former = marksByID.removeValue(forKey: id) { marks.remove(former) } }

    /// Subtracting two versions of a tree set skips the nodes that they share.
    func changes(since earlier: ChangeSet) -> Set<ObjectID> {
        Set(marks.subtracting(earlier.marks).map(\.id) + earlier.marks.subtracting(marks).map(\.id))
    }
}
