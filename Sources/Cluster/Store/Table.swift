import HashTreeCollections
import SwarmCore
package import SwarmModel

/// All objects of one kind by identifier, with a look-up by lower-cased unique name. Copying it is a
/// snapshot.
package struct Table<Object: SwarmObject>: Sendable {
    /// Objects have dozens of fields that are counted references. Where a write finds a snapshot, its neighbours in the
    /// tree are copied with it: in a box each of them costs one count.
    private final class Row: Sendable, Hashable {
        let object: Object

        init(_ object: Object) { self.object = object }

        static func == (one: Row, other: Row) -> Bool { one === other }
        func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }
    private var rows: TreeDictionary<ObjectID, Row> = [:]
    /// The same rows. Subtracting two versions of a tree set skips the nodes that they share.
    private var written: TreeSet<Row> = []
    private var idsByName: TreeDictionary<String, ObjectID> = [:]
    /// All identifiers in their order; nil when they are sorted only when somebody asks.
    private var order: [ObjectID]?

    /// - Parameter isOrdered: keep the order of the identifiers, for kinds of which there are some thousands at most
    ///   and that are walked through far more often than one comes or goes.
    package init(isOrdered: Bool = true) { order = isOrdered ? [] : nil }

    package var count: Int { rows.count }
    package var isEmpty: Bool { rows.isEmpty }

    package subscript(id: ObjectID) -> Object? {
        // Other modules would call the generic code, which is several times slower.
        @_specialize(where Object == SwarmTask) @_specialize(where Object == Service) @_specialize(where Object == Node)
        get { rows[id]?.object }
    }

    package func contains(_ id: ObjectID) -> Bool { rows[id] != nil }

    /// Calls back with the object, if there is one; unlike the subscript it copies nothing.
    package func visit(_ id: ObjectID, _ body: (Object) -> Void) { if let row = rows[id] { body(row.object) } }

    /// The object of that unique name, compared without regard to case.
    package func named(_ name: String) -> Object? { idsByName[name.lowercased()].flatMap { self[$0] } }

    /// All objects in the order of their identifiers, so that no hash order escapes.
    package var sorted: [Object] { orderedRows.map(\.object) }

    /// Numbers are sorted, not the objects, which are large and lie all over the memory.
    private var orderedRows: [Row] {
        if let order { return order.compactMap { rows[$0] } }
        var found: [Row] = []
        var places: [(beginning: UInt64, place: Int)] = []
        found.reserveCapacity(rows.count)
        places.reserveCapacity(rows.count)
        for (id, row) in rows {
            places.append((Self.beginning(of: id), found.count))
            found.append(row)
        }
        // Most identifiers differ within their first bytes.
        places.sort { one, other in
            one.beginning == other.beginning
                ? found[one.place].object.id < found[other.place].object.id : one.beginning < other.beginning
        }
        return places.map { found[$0.place] }
    }

    /// The first eight bytes as a number, in the order of texts: identifiers are ASCII.
    private static func beginning(of id: ObjectID) -> UInt64 {
        var (number, rest): (UInt64, Int) = (0, 8)
        for byte in id.utf8.prefix(8) { (number, rest) = (number << 8 | UInt64(byte), rest - 1) }
        return number << UInt64(8 * rest)
    }

    /// All identifiers in their order.
    package var ids: [ObjectID] { order ?? rows.keys.sorted() }

    /// In no order.
    package func forEach(_ body: (Object) -> Void) { for row in rows.values { body(row.object) } }
    package func count(where matches: (Object) -> Bool) -> Int { rows.values.count { matches($0.object) } }

    /// Calls back with each object that differs in an earlier copy of this table, in no order. It reads no others.
    @_specialize(where Object == SwarmTask) @_specialize(where Object == Service) @_specialize(where Object == Node)
    package func forEachChange(since earlier: Table, _ body: (_ old: Object?, _ new: Object?) -> Void)
    where Object: Equatable {
        let added = written.subtracting(earlier.written)
        var count = earlier.count
        for row in added {
            let old = earlier[row.object.id]
            if old == nil { count += 1 }
            if old != row.object { body(old, row.object) }
        }
        guard count != rows.count else { return }
        for row in earlier.written.subtracting(written) where !contains(row.object.id) { body(row.object, nil) }
    }

    package mutating func put(_ object: Object) {
        let row = Row(object)
        let before = rows.updateValue(row, forKey: object.id)
        if let before { written.remove(before) } else { note(object.id) }
        written.insert(row)
        let (old, name) = (before?.object.uniqueName, object.uniqueName)
        guard old != name else { return }
        if let old { idsByName[old.lowercased()] = nil }
        if let name { idsByName[name.lowercased()] = object.id }
    }

    @discardableResult
    package mutating func remove(_ id: ObjectID) -> Object? {
        guard let row = rows.removeValue(forKey: id) else { return nil }
        written.remove(row)
        let old = row.object
        if let name = old.uniqueName { idsByName[name.lowercased()] = nil }
        if let place = order.map({ Self.place(of: id, in: $0) }) { order?.remove(at: place) }
        return old
    }

    private mutating func note(_ id: ObjectID) {
        guard let place = order.map({ Self.place(of: id, in: $0) }) else { return }
        order?.insert(id, at: place)
    }

    /// Where an identifier is, or belongs.
    private static func place(of id: ObjectID, in order: [ObjectID]) -> Int {
        order.indices.partitionPoint { order[$0] >= id }
    }
}

/// The form of a list of all objects in order, written without copying them.
extension Table: Encodable {
    package func encode(to encoder: any Encoder) throws {
        var list = encoder.unkeyedContainer()
        for row in orderedRows { try list.encode(row.object) }
    }
}
