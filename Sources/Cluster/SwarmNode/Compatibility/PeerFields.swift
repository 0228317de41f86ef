package import SwarmCore
import SwarmModel

/// An optional field that any ``PeerMessage`` can carry. This is how a message grows without a new protocol version.
///
///     extension PeerField where Value == Principal { static let principal = PeerField("principal") }
///     let message = try PeerMessage.request(...).setting(.principal, to: principal)    // the sender
///     let principal = try fields.value(of: .principal)                                 // NodeMachine.receive
///
/// A receiver ignores fields that it does not know. A sender may leave a field out, so the receiver must handle
/// nil.
package struct PeerField<Value: Codable & Sendable>: Sendable {
    /// Travels on the wire, so it never changes.
    package let name: String

    package init(_ name: String) { self.name = name }
}

extension PeerField where Value == Principal {
    /// The caller of a forwarded request.
    static let principal = PeerField("principal")
}

/// The optional fields of one message, by name.
package struct PeerFields: Sendable, Equatable {
    package static let maximumCount = 32

    package var values: [String: PackedValue]

    package init(_ values: [String: PackedValue] = [:]) { self.values = values }

    /// Returns nil if the field is absent, and throws if it does not hold a `Value`.
    package func value<Value>(of field: PeerField<Value>) throws(SwarmError) -> Value? {
        try values[field.name]?.decode(Value.self).value
    }
}

extension PeerMessage {
    /// The message with one more field; unchanged if `value` is nil.
    package func setting<Value>(_ field: PeerField<Value>, to value: Value?) throws(SwarmError) -> PeerMessage {
        guard let value else { return self }
        var fields = self.fields
        fields.values[field.name] = try PackedValue(value)
        return .withFields(withoutFields, fields)
    }

    package var fields: PeerFields {
        if case .withFields(_, let fields) = self { fields } else { PeerFields() }
    }

    package var withoutFields: PeerMessage {
        if case .withFields(let message, _) = self { message.withoutFields } else { self }
    }
}
