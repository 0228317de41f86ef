/// Elements with unique identifiers, in the order of those identifiers. Encoded like an array.
///
/// The elements are stored in blocks, and a modified copy shares all blocks but one with the original. Changing one
/// element of a copy, comparing the two lists and finding their differences therefore read one block, plus one
/// reference for each other block. Lists without a common history are compared element by element.
package struct KeyedList<Element: Identifiable & Equatable> where Element.ID: Comparable {
    /// One element that was added (`old` is nil), removed (`new` is nil) or replaced by a different one.
    package struct Change {
        package let id: Element.ID
        package let old: Element?
        package let new: Element?
    }

    private static var blockSizeMax: Int { 16 }
    /// No block is empty.
    private var blocks: [[Element]] = []
    /// For each block, the position after its last element.
    private var ends: [Int] = []

    package init() {}

    /// Of several elements with one identifier, the last is kept.
    package init(_ elements: some Sequence<Element>) {
        for element in elements { put(element) }
    }

    /// The element with that identifier. Assigning nil removes it.
    package subscript(id id: Element.ID) -> Element? {
        get {
            guard let (block, offset) = place(of: id), blocks[block][offset].id == id else { return nil }
            return blocks[block][offset]
        }
        set {
            precondition(newValue == nil || newValue?.id == id, "an element must be stored under its own identifier")
            if let newValue { put(newValue) } else { remove(id: id) }
        }
    }

    /// The number of elements with a lower identifier.
    package func position(of id: Element.ID) -> Int {
        place(of: id).map { ends[$0.block] - blocks[$0.block].count + $0.offset } ?? endIndex
    }

    /// Inserts the element, or replaces the one that has its identifier. An equal element leaves the storage shared.
    package mutating func put(_ element: Element) {
        guard let (block, offset) = place(of: element.id) else { return addLast(element) }
        if blocks[block][offset].id == element.id {
            if blocks[block][offset] != element { blocks[block][offset] = element }
            return
        }
        blocks[block].insert(element, at: offset)
        for index in block..<ends.count { ends[index] += 1 }
        guard blocks[block].count > Self.blockSizeMax else { return }
        let tail = Array(blocks[block].suffix(Self.blockSizeMax / 2))
        blocks[block].removeLast(tail.count)
        blocks.insert(tail, at: block + 1)
        ends.insert(ends[block] - tail.count, at: block)
    }

    package mutating func remove(id: Element.ID) {
        guard let (block, offset) = place(of: id), blocks[block][offset].id == id else { return }
        blocks[block].remove(at: offset)
        for index in block..<ends.count { ends[index] -= 1 }
        guard blocks[block].isEmpty else { return }
        blocks.remove(at: block)
        ends.remove(at: block)
    }

    /// The differences from `old`, in the order of the identifiers.
    package func changes(since old: KeyedList) -> [Change] {
        var changes: [Change] = []
        var (before, after) = (Cursor(blocks: old.blocks), Cursor(blocks: blocks))
        while true {
            // Arrays that share their storage compare as equal without reading an element.
            while before.isAtBlockStart, after.isAtBlockStart, old.blocks[before.block] == blocks[after.block] {
                before.block += 1
                after.block += 1
            }
            let (left, right) = (before.element, after.element)
            if let left, let right, left.id == right.id {
                if left != right { changes.append(Change(id: left.id, old: left, new: right)) }
                before.advance()
                after.advance()
            } else if let left, right.map({ left.id < $0.id }) ?? true {
                changes.append(Change(id: left.id, old: left, new: nil))
                before.advance()
            } else if let right {
                changes.append(Change(id: right.id, old: nil, new: right))
                after.advance()
            } else {
                return changes
            }
        }
    }

    private struct Cursor {
        let blocks: [[Element]]
        var block = 0
        var offset = 0

        var isAtBlockStart: Bool { offset == 0 && block < blocks.count }
        var element: Element? { block < blocks.count ? blocks[block][offset] : nil }

        mutating func advance() {
            offset += 1
            if offset == blocks[block].count { (block, offset) = (block + 1, 0) }
        }
    }

    private mutating func addLast(_ element: Element) {
        if let size = blocks.last?.count, size < Self.blockSizeMax {
            blocks[blocks.count - 1].append(element)
            ends[ends.count - 1] += 1
        } else {
            blocks.append([element])
            ends.append(endIndex + 1)
        }
    }

    /// The first element whose identifier is not less than `id`; nil if there is none.
    private func place(of id: Element.ID) -> (block: Int, offset: Int)? {
        guard let last = blocks.last?.last, id <= last.id else { return nil }
        let block = blocks.indices.partitionPoint { id <= blocks[$0][blocks[$0].count - 1].id }
        return (block, blocks[block].indices.partitionPoint { id <= blocks[block][$0].id })
    }
}

extension KeyedList: RandomAccessCollection {
    package var startIndex: Int { 0 }
    package var endIndex: Int { ends.last ?? 0 }

    /// An assigned element with another identifier moves to its place in the order.
    package subscript(position: Int) -> Element {
        get {
            let block = ends.indices.partitionPoint { position < ends[$0] }
            return blocks[block][position - ends[block] + blocks[block].count]
        }
        set {
            if self[position].id != newValue.id { remove(id: self[position].id) }
            put(newValue)
        }
    }

    package func makeIterator() -> FlattenSequence<[[Element]]>.Iterator { blocks.joined().makeIterator() }
}

extension KeyedList: Equatable, ExpressibleByArrayLiteral {
    package static func == (left: KeyedList, right: KeyedList) -> Bool {
        guard left.count == right.count else { return false }
        return left.ends == right.ends ? left.blocks == right.blocks : left.changes(since: right).isEmpty
    }

    package init(arrayLiteral elements: Element...) { self.init(elements) }
}

extension KeyedList: Sendable where Element: Sendable {}

extension KeyedList: Encodable where Element: Encodable {
    package func encode(to encoder: any Encoder) throws { try Array(self).encode(to: encoder) }
}

extension KeyedList: Decodable where Element: Decodable {
    package init(from decoder: any Decoder) throws { self.init(try [Element](from: decoder)) }
}
