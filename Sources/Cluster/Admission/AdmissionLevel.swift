import SwarmCore

/// How much of its node a service may reach.
package enum AdmissionLevel: String, Sendable, Codable, CaseIterable, Comparable {
    /// No restrictions.
    case privileged
    /// No access to the node or to other stacks.
    case baseline
    /// As `baseline`, without root and without capabilities.
    case restricted

    package init(from decoder: any Decoder) throws { self = try Self.decode(from: decoder, as: "level") }

    package static func < (left: Self, right: Self) -> Bool {
        left != right && (left == .privileged || right == .restricted)
    }
}

/// What happens to a request that violates a level.
package enum AdmissionMode: String, Sendable, Codable, CaseIterable {
    case enforce, warn

    package init(from decoder: any Decoder) throws { self = try Self.decode(from: decoder, as: "mode") }
}

extension RawRepresentable where Self: CaseIterable, RawValue == String {
    /// Decodes a case, with an error that lists the valid values.
    static func decode(from decoder: any Decoder, as kind: String) throws -> Self {
        let text = try decoder.singleValueContainer().decode(String.self)
        if let value = Self(rawValue: text) { return value }
        let valid = allCases.map(\.rawValue).joined(separator: ", ")
        throw SwarmError(.invalidArgument, "invalid policy: unknown \(kind) \(quoted(text)): use one of \(valid)")
    }
}

/// A client's text as it appears in a message: in quotes, on one line and of limited length.
func quoted(_ text: String) -> String {
    (text.utf8.count > 120 ? String(decoding: text.utf8.prefix(120), as: UTF8.self) + "…" : text).debugDescription
}
