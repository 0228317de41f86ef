import Testing

@testable import SwarmCore

@Suite struct CopyOnWriteTests {
    private struct Holder: Hashable {
        @CopyOnWrite var numbers = [1, 2]
        var storage: ObjectIdentifier { ObjectIdentifier(_numbers.storage) }
    }

    @Test func `a copy shares the storage until one of the two is written`() {
        let original = Holder()
        var copy = original
        #expect(copy.storage == original.storage)
        copy.numbers.append(3)
        #expect(original.numbers == [1, 2] && copy.numbers == [1, 2, 3])
    }

    @Test func `the only holder writes in place`() {
        var holder = Holder()
        let before = holder.storage
        holder.numbers[0] = 7
        #expect(holder.storage == before)
    }

    @Test func `equal values in different storage are equal`() {
        var changed = Holder()
        changed.numbers = []
        #expect(Set([Holder(), Holder(), changed]).count == 2)
    }
}
