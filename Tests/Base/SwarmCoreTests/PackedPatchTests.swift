import SwarmCore
import Testing

@Suite struct PackedPatchTests {
    private typealias Value = [String: [String: [Int]]]
    private static let values: [Value] = [
        [:], ["a": [:]], ["a": ["x": [1, 2]]], ["a": ["x": [1], "y": []], "b": ["x": [3]]], ["b": ["x": [3]]],
    ]

    @Test func `a stored patch turns any value into any other`() throws {
        for source in Self.values {
            for target in Self.values {
                let patch: PackedPatch = try PackedPatch(from: PackedValue(source), to: PackedValue(target))
                let stored: PackedPatch = try Packed.decode(PackedPatch.self, from: Packed.encode(patch))
                #expect(try stored.applied(to: PackedValue(source)).decode(Value.self).value == target)
            }
        }
    }

    @Test func `a patch holds only what differs`() throws {
        let patch: PackedPatch = try PackedPatch(from: PackedValue(Self.values[2]), to: PackedValue(Self.values[3]))
        #expect(patch.paths == ["a.x", "a.y", "b"])
    }
}
