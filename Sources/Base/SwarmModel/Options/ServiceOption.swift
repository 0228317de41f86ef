package import SwarmCore

/// A row of the ``ServiceOptionTable`` together with the type of its value.
package struct ServiceOption<Value: Sendable & Equatable>: OptionDeclaration {
    package let row: OptionRow
    private let type: OptionType<Value>
    private let defaultValue: Value

    init(
        _ key: String, _ type: OptionType<Value>, default defaultValue: Value,
        scope: OptionScope, replacesTasks: Bool = false, help: String
    ) {
        (self.type, self.defaultValue) = (type, defaultValue)
        row = OptionRow(
            key: key, label: ServiceOptionTable.prefix + key, syntax: type.syntax,
            defaultText: type.format(defaultValue), help: help, scope: scope,
            replacesTasks: replacesTasks,
            validate: { text throws(SwarmError) in _ = try type.parse(text) },
            areEquivalent: { type.value(of: $0, default: defaultValue) == type.value(of: $1, default: defaultValue) })
    }

    func value(in labels: [String: String]) -> Value { type.value(of: labels[row.label], default: defaultValue) }
}

/// What an option belongs to while a service changes its version.
package enum OptionScope: Sendable, Equatable {
    /// It describes one version's containers. It stays with that version's tasks, and is rolled back with them.
    case version
    /// It applies to the service whatever runs. If a separate update has set it, a rollback of the version keeps it.
    case policy
    /// A policy that stays until it is removed on purpose. See ``ProtectionSource``.
    case protection
}

protocol OptionDeclaration: Sendable {
    var row: OptionRow { get }
}

/// A row of the ``ServiceOptionTable``, for code that handles all options alike.
package struct OptionRow: Sendable {
    /// `restart.max-delay`.
    package let key: String
    /// `com.swarmd.restart.max-delay`.
    package let label: String
    package let syntax: OptionSyntax
    /// Empty if the default is to have none.
    package let defaultText: String
    package let help: String
    package let scope: OptionScope
    /// Whether a change starts a rolling update. Other changes reach the running tasks.
    package let replacesTasks: Bool
    fileprivate let validate: @Sendable (String) throws(SwarmError) -> Void
    /// Whether two texts have the same effect, such as `1m` and `60s`. Nil stands for an absent label.
    package let areEquivalent: @Sendable (String?, String?) -> Bool

    /// Throws the reason why a text is not a valid value.
    package func check(_ text: String) throws(SwarmError) { try validate(text) }

    /// `restart-max-delay`.
    package var flag: String { String(key.map { $0 == "." ? "-" : $0 }) }

    /// Whether two spellings of this option are both valid and mean the same, or are the same text.
    package func agree(_ first: String, _ second: String) -> Bool {
        first == second || (try? check(first)) != nil && (try? check(second)) != nil && areEquivalent(first, second)
    }
}
