import SwarmCore

/// The members that one object of a request may have, and what comes of each. Names are separated by white space.
struct FieldTable: Sendable {
    enum Rule: Sendable {
        case used
        /// An object, or a list of objects.
        case object(FieldTable)
        /// Objects under names that the user chooses.
        case map(FieldTable)
        /// The first whose condition holds decides.
        case ineffective([IneffectiveField])
    }

    private(set) var rules: [String: Rule] = [:]
    /// For the names that have no rule.
    private(set) var others = IneffectiveField.unknown
    /// Go reads a field's name in any case, but neither a map's key nor a parameter.
    private(set) var matchesCase = false

    /// A table of the fields that take effect.
    init(_ used: String = "") { set(used) { _ in .used } }

    /// A table of the parameters or keys that take effect.
    init(keys used: String) {
        self.init(used)
        matchesCase = true
    }

    func object(_ names: String, _ table: FieldTable) -> Self { with(names) { _ in .object(table) } }
    func map(_ names: String, _ table: FieldTable) -> Self { with(names) { _ in .map(table) } }

    /// For fields whose purpose is met without them.
    func silent(_ names: String, _ reason: String) -> Self { adding(names, .init(.silence, .isSet, reason)) }

    func warning(_ names: String, _ condition: FieldCondition = .isSet, _ reason: String) -> Self {
        adding(names, .init(.warning, condition, reason))
    }

    /// Only for fields without which a protection or data would be lost.
    func refusal(_ names: String, _ condition: FieldCondition = .isSet, _ reason: String) -> Self {
        adding(names, .init(.refusal, condition, reason))
    }

    func others(_ answer: IneffectiveField.Answer, _ condition: FieldCondition, _ reason: String) -> Self {
        var table = self
        table.others = IneffectiveField(answer, condition, reason)
        return table
    }

    private func adding(_ names: String, _ field: IneffectiveField) -> Self {
        with(names) { rule in
            guard case .ineffective(let earlier) = rule else { return .ineffective([field]) }
            return .ineffective(earlier + [field])
        }
    }

    private func with(_ names: String, _ change: (Rule?) -> Rule) -> Self {
        var table = self
        table.set(names, change)
        return table
    }

    private mutating func set(_ names: String, _ change: (Rule?) -> Rule) {
        for name in names.split(whereSeparator: \.isWhitespace).map(String.init) { rules[name] = change(rules[name]) }
    }
}

/// What a client is told about a field that has no effect.
struct IneffectiveField: Sendable {
    enum Answer: Sendable { case silence, warning, refusal }

    static let unknown = IneffectiveField(
        .warning, .isSet, "this engine does not know it; check its spelling and its place, or leave it out")

    let answer: Answer
    let condition: FieldCondition
    /// Why, and the remedy if there is one.
    let reason: String

    init(_ answer: Answer, _ condition: FieldCondition, _ reason: String) {
        (self.answer, self.condition, self.reason) = (answer, condition, reason)
    }
}

/// The values with which a field has no effect.
struct FieldCondition: Sendable {
    /// Follows the field's name in messages and in the manual.
    let text: String
    let holds: @Sendable (_ value: JSONValue, _ body: JSONValue) -> Bool

    init(_ text: String, _ holds: @escaping @Sendable (_ value: JSONValue, _ body: JSONValue) -> Bool) {
        (self.text, self.holds) = (text, holds)
    }

    /// Go's clients send every field, with a zero value for what the user has not asked for.
    static let isSet = FieldCondition("") { value, _ in !value.isZero }
    /// For keys of maps, which say something even with an empty value.
    static let isPresent = FieldCondition("") { _, _ in true }

    static func other(than standard: String) -> FieldCondition {
        FieldCondition("other than \(standard)") { value, _ in
            !value.isZero && (value.text?.lowercased() ?? value.compact) != standard
        }
    }
}

extension JSONValue {
    /// Whether it holds nothing but Go's zero values.
    var isZero: Bool {
        switch self {
        case .null: true
        case .bool(let flag): !flag
        case .number(let digits): digits == "0" || Double(digits) == 0
        case .string(let text): text.isEmpty
        case .array(let elements): elements.allSatisfy(\.isZero)
        case .object(let members): members.allSatisfy(\.value.isZero)
        }
    }
}
