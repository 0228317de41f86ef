import SwarmCore

/// The value of `placement.strategy`.
package enum PlacementStrategy: String, Sendable, CaseIterable {
    case spread, binpack
}

/// One item of `placement.with` or `placement.avoid`: `NAME`, `STACK/NAME` or `/NAME`.
package struct PlacementTarget: Sendable, Hashable, LosslessStringConvertible {
    /// Nil for the stack of the service that has the label. Empty if ``name`` is a service's full name.
    package let stack: String?
    package let name: String

    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 2, let last = parts.last, (try? NameRule.checkService(last)) != nil else { return nil }
        (stack, name) = (parts.count == 2 ? parts[0] : nil, last)
        if let stack, !stack.isEmpty, (try? NameRule.checkFile(stack)) == nil { return nil }
    }

    package var description: String { (stack.map { $0 + "/" } ?? "") + name }
}

extension OptionType where Value == [PlacementTarget] {
    static var placementTargets: Self { .list("services, such as db or STACK/db", maximum: 16) }
}
