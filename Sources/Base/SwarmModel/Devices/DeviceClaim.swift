package import SwarmCore

/// Devices of the Container Device Interface (CDI) that a container asks for: `KIND=NAME`, `KIND=all` or `KIND:COUNT`.
package struct DeviceClaim: Sendable, Hashable, Codable, CustomStringConvertible {
    /// The most that one container can ask for, and that one node offers.
    package static let maximumCount: Int = 1024
    package static let all: String = "all"

    /// `vendor.com/class`, or a class alone for every vendor's.
    package let kind: String
    /// Nil if any devices of the kind will do.
    package let name: String?
    package let count: Int

    package init(_ text: String) throws(SwarmError) {
        let separator: String.Index = text.firstIndex { $0 == "=" || $0 == ":" } ?? text.endIndex
        let rest = String(text[separator...].dropFirst())
        kind = String(text[..<separator])
        name = text[separator...].first == "=" ? rest : nil
        count = name == nil ? Int(rest) ?? -1 : 1
        guard Self.isKind(kind) || Self.isWord(kind), name.map(Self.isName) ?? (0...Self.maximumCount).contains(count)
        else {
            throw SwarmError(
                .invalidArgument,
                "invalid device request \(text.debugDescription): write vendor.com/class=NAME, vendor.com/class=all "
                    + "or vendor.com/class:COUNT, with a count of at most \(Self.maximumCount)")
        }
    }

    package var description: String { name.map { "\(kind)=\($0)" } ?? "\(kind):\(count)" }
    package var isForGPUs: Bool { kind == "gpu" || kind.hasSuffix("/gpu") }

    package func matches(kind other: String) -> Bool { other == kind || other.hasSuffix("/" + kind) }

    /// Whether the text is `vendor.com/class`.
    package static func isKind(_ text: String) -> Bool {
        let parts: [Substring] = text.split(separator: "/", omittingEmptySubsequences: false)
        return parts.count == 2 && parts.allSatisfy { isWord(String($0)) }
    }

    package static func isName(_ text: String) -> Bool { isWord(text, punctuation: "-_.:") }

    /// Whether the text is `vendor.com/class=name`, which no path of a device can be.
    package static func isQualifiedName(_ text: String) -> Bool {
        (try? DeviceClaim(text)).map { $0.name != nil && isKind($0.kind) } ?? false
    }

    private static func isWord(_ text: String, punctuation: String = "-_.") -> Bool {
        text.utf8.count <= 253 && NameRule.isDelimited(text, by: punctuation)
    }

    enum CodingKeys: String, CodingKey {
        case kind = "Kind"
        case name = "Name"
        case count = "Count"
    }
}

extension [DeviceClaim] {
    /// The label of the option `container.cdi-devices`.
    package static let label: String = ServiceOptionTable.prefix + "container.cdi-devices"

    /// As the label has them.
    package var text: String { map(\.description).joined(separator: ",") }
}

extension OptionType where Value == [DeviceClaim] {
    static var deviceClaims: Self {
        let maximum: Int = 64
        return OptionType(
            syntax: OptionSyntax(
                name: "list", expectation: "up to \(maximum) of KIND=NAME, KIND=all or KIND:COUNT, joined by commas",
                form: .list),
            format: { $0.text },
            convert: { text in
                let claims = try text.split { $0 == "," || $0.isWhitespace }.map { try DeviceClaim(String($0)) }
                return claims.count <= maximum ? claims.filter { $0.count > 0 } : nil
            })
    }
}

extension SwarmTask {
    /// The scheduler reads this for every task, so it avoids the option table while there is no label.
    package var deviceClaims: [DeviceClaim] {
        serviceLabels?[[DeviceClaim].label] == nil ? [] : options.containerCDIDevices
    }
}
