import Admission
import SwarmCore

/// One thing that a rule asks of a request.
enum RuleCondition: Equatable {
    /// In lower case, and without a final dot.
    case host(String)
    case path(String)
    case pathPrefix(String)
    case method(String)
    case client(IPSubnet)
    /// A matcher with its arguments, about which nothing more is known.
    case other([String])
    /// No request meets it.
    case impossible(text: String, remedy: String)

    var flaw: (text: String, remedy: String)? {
        guard case .impossible(let text, let remedy) = self else { return nil }
        return (text, remedy)
    }

    /// Whether every request that meets this condition meets the other too.
    func implies(_ other: RuleCondition) -> Bool {
        switch (self, other) {
        case (.path(let path), .pathPrefix(let prefix)), (.pathPrefix(let path), .pathPrefix(let prefix)):
            path.utf8.starts(with: prefix.utf8)
        case (.host(let host), .host(let pattern)): HostName.patterns(matching: host).contains(pattern)
        default: self == other
        }
    }

    /// Whether no request meets both.
    func excludes(_ other: RuleCondition) -> Bool {
        switch (self, other) {
        case (.host, .host), (.method, .method), (.path, .path), (.path, .pathPrefix), (.pathPrefix, .path),
            (.pathPrefix, .pathPrefix):
            !implies(other) && !other.implies(self)
        case (.client(.v4(let one)), .client(.v4(let two))): !one.overlaps(two)
        case (.client(.v6(let one)), .client(.v6(let two))): !one.overlaps(two)
        default: false
        }
    }
}

/// The conditions that one request must meet together, and those that it must not meet.
struct RuleDemands {
    /// Further conditions are not compared, because the work would grow with the square.
    private static let maximumConditions: Int = 32

    private var required: [RuleCondition] = []
    private var forbidden: [RuleCondition] = []

    init() {}

    init(_ condition: RuleCondition, isNegated: Bool) {
        if isNegated { forbidden = [condition] } else { required = [condition] }
    }

    var canMatch: Bool { required.allSatisfy { $0.flaw == nil } && !forbidden.contains(.pathPrefix("/")) }

    /// Nil if no request meets both.
    func joined(with other: RuleDemands) -> RuleDemands? {
        guard canMatch, other.canMatch, !contradicts(other), !other.contradicts(self) else { return nil }
        var both: RuleDemands = self
        both.required += other.required.prefix(Self.maximumConditions - required.count)
        both.forbidden += other.forbidden.prefix(Self.maximumConditions - forbidden.count)
        return both
    }

    private func contradicts(_ other: RuleDemands) -> Bool {
        required.contains { other.required.contains(where: $0.excludes) || other.forbidden.contains(where: $0.implies) }
    }
}
