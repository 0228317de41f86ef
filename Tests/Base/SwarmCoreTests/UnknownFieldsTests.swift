import Foundation
import SwarmCore
import Testing

/// A record as a newer release writes it, rewritten by a release that knows fewer fields.
@Suite struct UnknownFieldsTests {
    private struct Newer: Codable, Equatable {
        struct Item: Codable, Equatable {
            var name: String
            var quota: Int?
        }
        var count = 1
        var owner = ["team": ["a", "b"]]
        var main: Item? = Item(name: "main", quota: 9)
        var items = [Item(name: "a", quota: 1), Item(name: "b"), Item(name: "c", quota: 3)]
        var byName = ["x": Item(name: "x", quota: 7)]
    }

    private struct Older: KeepsUnknownFields {
        struct Item: Codable {
            var name: String
        }
        var count: Int
        var main: Item?
        var items: [Item]
        var byName: [String: Item]
        var unknownFields = UnknownFields()

        enum CodingKeys: CodingKey { case count, main, items, byName }
    }

    private func older() throws -> Older { try Packed.decode(Older.self, from: Packed.encode(Newer())) }

    private func rewritten(_ change: (inout Older) -> Void) throws -> Newer {
        var record = try older()
        change(&record)
        // Twice, as a log entry is followed by a snapshot.
        return try Packed.decode(
            Newer.self, from: Packed.encode(Packed.decode(Older.self, from: Packed.encode(record))))
    }

    @Test func `unknown fields survive a change at every depth`() throws {
        #expect(
            try older().unknownFields.paths == [
                "byName.x.quota", "items[0].quota", "items[2].quota", "main.quota", "owner",
            ])
        var expected = Newer()
        (expected.count, expected.main) = (2, .init(name: "renamed", quota: 9))
        #expect(try rewritten { ($0.count, $0.main) = (2, .init(name: "renamed")) } == expected)
    }

    @Test func `a list element keeps its fields when it moves or is edited`() throws {
        #expect(try rewritten { $0.items.reverse() }.items.map(\.quota) == [3, nil, 1])
        #expect(try rewritten { $0.items.removeFirst() }.items.map(\.quota) == [nil, 3])
        #expect(try rewritten { $0.items.insert(.init(name: "new"), at: 0) }.items.map(\.quota) == [nil, 1, nil, 3])
        #expect(try rewritten { $0.items[2].name = "edited" }.items.map(\.quota) == [1, nil, 3])
    }

    @Test func `fields go away with the part that held them`() throws {
        let result = try rewritten { ($0.main, $0.byName) = (nil, [:]) }
        #expect(result.main == nil && result.byName.isEmpty && result.owner == Newer().owner)
    }

    @Test func `a record without unknown fields keeps nothing, also beside one that has some`() throws {
        let plain = Older(count: 1, items: [.init(name: "a")], byName: [:])
        let list = try Packed.decode([Older].self, from: Packed.encode([try older(), plain]))
        #expect(list.map(\.unknownFields.isEmpty) == [false, true])
    }

    @Test func `JSON never shows unknown fields`() throws {
        #expect(!String(decoding: try JSONEncoder().encode(older()), as: UTF8.self).contains("quota"))
    }

    @Test func `a packed value is carried unchanged, and equal dictionaries have equal bytes`() throws {
        let value = try PackedValue(Newer())
        #expect(try Packed.decode([String: Newer].self, from: Packed.encode(["v": value])) == ["v": Newer()])
        #expect(try Packed.decode([PackedValue].self, from: Packed.encode([value])) == [value])
        #expect(try JSONDecoder().decode(PackedValue.self, from: JSONEncoder().encode(value)) == value)
        #expect(PackedValue(bytes: value.bytes + [0]) == nil && PackedValue(bytes: []) == nil)
        let pairs = (0..<50).map { ("key\($0)", $0) }
        var roomy = [String: Int](minimumCapacity: 4096)
        roomy.merge(pairs.reversed()) { _, new in new }
        #expect(try Packed.encode(roomy) == Packed.encode(Dictionary(uniqueKeysWithValues: pairs)))
    }
}
