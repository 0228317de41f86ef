import SwarmCore
import SwarmModel

/// Values that nobody thought of, of any type that can be decoded: a member that is added to the model occurs in them
/// without a word here.
enum MadeUp {
    /// - Parameter seed: the same value for the same seed.
    static func value<Value: Decodable>(_ type: Value.Type, seed: UInt64) throws -> Value {
        try Inventor(dice: Dice(state: seed)).invent(type)
    }

    /// SplitMix64 (Steele and others, "Fast splittable pseudorandom number generators").
    final class Dice {
        private var state: UInt64
        init(state: UInt64) { self.state = state }

        func roll(_ sides: Int) -> Int {
            state &+= 0x9E37_79B9_7F4A_7C15
            var mixed = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
            mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
            return Int((mixed ^ (mixed >> 31)) % UInt64(sides))
        }
        /// Of all sizes alike, negative ones too.
        func number() -> Int { (roll(4) == 0 ? -1 : 1) * (roll(1 << 62) >> roll(62)) }

        func text() -> String {
            let letters = Array("aZ0 /<é😀\"\\\n\r\t\u{1}\u{1f}")
            let length = [0, 3, 15, 16, 40][roll(5)]
            return String((0..<length).map { _ in letters[roll(roll(3) == 0 ? letters.count : 5)] })
        }
        func time() -> Timestamp {
            let edges = [Timestamp.zero, Timestamp(nanoseconds: 0), Timestamp(nanoseconds: -1)]
            guard roll(8) > 0 else { return edges[roll(edges.count)] }
            let fraction = [0, 5, 120_000_000, 999_999_999][roll(4)]
            return Timestamp(nanoseconds: Int64(roll(4_000_000_000)) * 1_000_000_000 + Int64(fraction))
        }
    }

    private struct Inventor: Decoder {
        let dice: Dice
        var codingPath: [any CodingKey] { [] }
        var userInfo: [CodingUserInfoKey: Any] { [:] }

        func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
            KeyedDecodingContainer(Members<Key>(inventor: self))
        }
        func unkeyedContainer() -> any UnkeyedDecodingContainer { Elements(inventor: self, count: dice.roll(4)) }
        func singleValueContainer() -> any SingleValueDecodingContainer { Single(inventor: self) }

        func invent<Value: Decodable>(_ type: Value.Type) throws -> Value {
            // What stands in a string of its own form is made up whole.
            let whole: Any? =
                switch type {
                case is String.Type: dice.text()
                case is Bool.Type: dice.roll(2) == 0
                case is Int.Type: dice.number()
                case is Int64.Type: Int64(dice.number())
                case is UInt32.Type: UInt32(truncatingIfNeeded: dice.number())
                case is UInt64.Type: UInt64(dice.number().magnitude)
                case is Double.Type: Double(dice.number()) / 8
                case is Timestamp.Type: dice.time()
                case is TaskState.Type: TaskState.allCases[dice.roll(TaskState.allCases.count)]
                case is TaskMove.State.Type: [TaskMove.State.started, .completed, .cancelled, .failed][dice.roll(4)]
                case is TaskReplacement.Reason.Type: TaskReplacement.Reason.allCases[dice.roll(4)]
                case is VolumeOrigin.Type: [VolumeOrigin.existing, .staged][dice.roll(2)]
                case is MountFinding.Place.Type: [MountFinding.Place.unnamed, .disk][dice.roll(2)]
                case is Database.Type: Database.allCases[dice.roll(Database.allCases.count)]
                case is TaskPort.Type: TaskPort(UInt16(1 + dice.roll(999)))
                case is Listeners.State.Type: [Listeners.State.open, .loopback][dice.roll(2)]
                case is VolumeWait.Type: [VolumeWait.dataLost, .arriving][dice.roll(2)]
                case is TaskRole.Type: [TaskRole.primary, .replica][dice.roll(2)]
                case is TaskReplacement.Order.Type: TaskReplacement.Order.allCases[dice.roll(2)]
                case is TaskReplacement.Outcome.Type: TaskReplacement.Outcome.allCases[dice.roll(3)]
                case is IPv4Address.Type: IPv4Address("10.0.\(dice.roll(256)).\(dice.roll(256))")
                case is IPv4Subnet.Type: IPv4Subnet("10.\(dice.roll(256)).0.0/\(16 + dice.roll(9))")
                default: nil
                }
            return try whole as? Value ?? Value(from: self)
        }
    }

    private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let inventor: Inventor
        var codingPath: [any CodingKey] { [] }
        /// Asked for by maps alone.
        var allKeys: [Key] {
            (0..<inventor.dice.roll(4)).compactMap { Key(stringValue: "\($0)" + inventor.dice.text()) }
        }

        func contains(_ key: Key) -> Bool { inventor.dice.roll(4) > 0 }
        func decodeNil(forKey key: Key) -> Bool { false }
        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try inventor.invent(type) }
        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) -> KeyedDecodingContainer<Nested> { inventor.container(keyedBy: type) }
        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedDecodingContainer { inventor.unkeyedContainer() }
        func superDecoder() -> any Decoder { inventor }
        func superDecoder(forKey key: Key) -> any Decoder { inventor }
    }

    private struct Elements: UnkeyedDecodingContainer {
        let inventor: Inventor
        let count: Int?
        var currentIndex = 0
        var codingPath: [any CodingKey] { [] }
        var isAtEnd: Bool { currentIndex == count }

        mutating func decodeNil() -> Bool { false }
        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
            currentIndex += 1
            return try inventor.invent(type)
        }
        mutating func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type
        ) -> KeyedDecodingContainer<Nested> { inventor.container(keyedBy: type) }
        mutating func nestedUnkeyedContainer() -> any UnkeyedDecodingContainer { inventor.unkeyedContainer() }
        mutating func superDecoder() -> any Decoder { inventor }
    }

    private struct Single: SingleValueDecodingContainer {
        let inventor: Inventor
        var codingPath: [any CodingKey] { [] }
        func decodeNil() -> Bool { false }
        func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try inventor.invent(type) }
    }
}
