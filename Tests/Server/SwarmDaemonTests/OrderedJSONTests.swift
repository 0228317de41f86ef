import FoundationEssentials
import SwarmCore
import SwarmModel
import Testing

@testable import DockerAPI

@Suite struct OrderedJSONTests {
    private func text(_ value: some Encodable) throws -> String {
        String(decoding: try OrderedJSON.encode(value), as: UTF8.self)
    }

    private struct Inner: Encodable {
        var b = 1
        var a: [Int]? = []
        var none: String?
    }
    private struct Outer: Encodable {
        var z = Inner()
        var list = [Inner(), Inner(a: nil)]
        var map = ["y": ["b": 1, "a": 2], "x": [:]]
        var flag = true
        var ratio = 0.5
        var last = "e"
    }
    private struct Nothing: Encodable {
        func encode(to encoder: any Encoder) {}
    }
    /// Two containers of one value, as a type has that adds to another's members.
    private struct Twice: Encodable {
        enum Key: String, CodingKey { case a, b }
        func encode(to encoder: any Encoder) throws {
            var first = encoder.container(keyedBy: Key.self)
            try first.encode(["n": 1], forKey: .a)
            var second = encoder.container(keyedBy: Key.self)
            try second.encode(UInt8.max, forKey: .b)
        }
    }

    @Test func `members keep their order, maps are sorted, every container ends`() throws {
        let expected =
            #"{"z":{"b":1,"a":[]},"list":[{"b":1,"a":[]},{"b":1}],"map":{"x":{},"y":{"a":2,"b":1}},"#
            + #""flag":true,"ratio":0.5,"last":"e"}"#
        #expect(try text(Outer()) == expected)
    }

    @Test func `strings are escaped as far as JSON demands`() throws {
        #expect(try text("a\"\\\n\r\t\u{1}é/<") == #""a\"\\\n\r\t\u0001é/<""#)
        #expect(try text(["\"": "\u{1f}"]) == #"{"\"":"\u001f"}"#)
    }

    @Test func `what writes nothing is null`() throws {
        #expect(try text([Nothing(), Nothing()]) == "[null,null]")
        #expect(try text(["a": Int?.none, "b": 10]) == #"{"a":null,"b":10}"#)
        #expect(throws: EncodingError.self) { try text(Double.nan) }
    }

    @Test func `a value may open its container twice`() throws {
        #expect(try text([Twice(), Twice()]) == #"[{"a":{"n":1},"b":255},{"a":{"n":1},"b":255}]"#)
    }

    @Test func `what is written is read back, whatever is in it`() throws {
        func check<Value: Codable & Equatable>(_ type: Value.Type, _ seed: UInt64) throws {
            var value = try MadeUp.value(type, seed: seed)
            if var status = value as? TaskStatus {
                // These fields are private, so the API does not write them.
                (status.isNotReady, status.isInterrupted) = (nil, nil)
                (status.isChecked, status.listeners, status.reasonDigest) = (nil, nil, nil)
                (status.imageVolumes, status.roleReport, status.mounts, status.fenceNumber) = (nil, nil, nil, nil)
                (status.ownPorts, status.imagePorts) = (nil, nil)
                status.failedChecks = nil
                value = try #require(status as? Value)
            }
            let data = Data(try OrderedJSON.encode(value))
            try #require(try JSONDecoder().decode(type, from: data) == value, "\(type), seed \(seed)")
        }
        for seed in 0..<300 as Range<UInt64> {
            try check(ServiceSpec.self, seed)
            try check(TaskStatus.self, seed)
            try check(NodeSpec.self, seed)
            try check(NetworkSpec.self, seed)
            try check(AttachedNetwork.self, seed)
            try check(Config.self, seed)
            try check(ClusterSpec.self, seed)
        }
    }
}
