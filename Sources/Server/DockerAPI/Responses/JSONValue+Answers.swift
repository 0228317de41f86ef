import SwarmCore

/// For answers that are put together by hand.
extension JSONValue {
    static func labels(_ labels: [String: String]?) -> JSONValue {
        JSONValue(sorted: (labels ?? [:]).mapValues { .string($0) })
    }
    static func strings(_ list: [String]?) -> JSONValue {
        list.map { .array($0.map { .string($0) }) } ?? .null
    }
    static func time(_ time: Timestamp?) -> JSONValue { .string((time ?? .zero).description) }

    /// The public fields of a value of our model. Null for a stored object that declares none.
    static func value(_ value: some Encodable) -> JSONValue {
        (try? JSONValue(parsing: OrderedJSON.encode(value))) ?? .null
    }
}
