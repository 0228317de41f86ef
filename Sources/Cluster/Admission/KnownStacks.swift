package import Store
import SwarmModel

/// The stacks that have a policy or any object.
package final class KnownStacks {
    private let store: ObjectStore

    /// In lower case, because the names of objects are unique without regard to case.
    private lazy var withPolicy: Set<String> = Set(
        store.resources(ofKind: StackPolicy.kind).map { $0.spec.name.lowercased() })

    package init(_ store: ObjectStore) { self.store = store }

    /// Whether the name begins with `STACK_` for a stack whose name has more than `length` bytes.
    package func containsOwner(of name: String, longerThan length: Int) -> Bool {
        let bytes = Array(name.lowercased().utf8.prefix(NameRule.maximumLength))
        return bytes.indices.contains { index in
            guard index > length, bytes[index] == UInt8(ascii: "_") else { return false }
            let stack = String(decoding: bytes[..<index], as: UTF8.self)
            return store.lookups.catalog.hasStack(named: stack) || withPolicy.contains(stack)
        }
    }
}
