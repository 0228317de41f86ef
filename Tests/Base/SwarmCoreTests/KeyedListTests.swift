import SwarmCore
import Testing

@Suite struct KeyedListTests {
    private struct Item: Identifiable, Equatable, Codable {
        var id: Int
        var value: Int
    }

    /// Records each comparison of two elements.
    private struct Counted: Identifiable, Equatable {
        final class Counter { var comparisons = 0 }
        var id: Int
        var value = 0
        let counter: Counter

        static func == (left: Counted, right: Counted) -> Bool {
            left.counter.comparisons += 1
            return left.id == right.id && left.value == right.value
        }
    }

    @Test func `random edits give the elements and the changes that a dictionary has`() {
        var generator = SeededGenerator(seed: 3)
        var (list, model) = (KeyedList<Item>(), [Int: Item]())
        for round in 0..<120 {
            let (oldList, oldModel) = (list, model)
            // The list grows in the first half, and shrinks to almost nothing in the second.
            for _ in 0..<Int.random(in: 0...60, using: &generator) {
                let id = Int.random(in: 0..<400, using: &generator)
                let isPut = Int.random(in: 0..<100, using: &generator) < (round < 60 ? 80 : 1)
                model[id] = isPut ? Item(id: id, value: Int.random(in: 0..<3, using: &generator)) : nil
                list[id: id] = model[id]
            }
            let sorted = model.values.sorted { $0.id < $1.id }
            #expect(Array(list) == sorted)
            #expect(list.indices.map { list[$0] } == sorted)
            #expect((0..<400).allSatisfy { list[id: $0] == model[$0] })
            #expect(list == KeyedList(sorted.shuffled(using: &generator)))
            #expect((list == oldList) == (model == oldModel))
            let changes = list.changes(since: oldList)
            #expect(changes.map(\.id) == (0..<400).filter { model[$0] != oldModel[$0] })
            #expect(changes.allSatisfy { $0.old == oldModel[$0.id] && $0.new == model[$0.id] })
        }
    }

    @Test func `finding one change among 5,000 elements compares only its block`() {
        let counter = Counted.Counter()
        let old = KeyedList((0..<5000).map { Counted(id: $0 * 2, counter: counter) })
        for changed in [Counted(id: 4000, value: 1, counter: counter), Counted(id: 4001, counter: counter)] {
            var new = old
            new.put(changed)
            counter.comparisons = 0
            #expect(new.changes(since: old).map(\.id) == [changed.id])
            #expect(counter.comparisons <= 128)
        }
    }

    @Test func `a list is encoded like an array`() throws {
        let items = [Item(id: 1, value: 2), Item(id: 3, value: 4)]
        #expect(try Packed.encode(KeyedList(items.reversed())) == Packed.encode(items))
    }
}
