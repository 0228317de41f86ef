package import Store
import SwarmModel

/// The stacks that have a policy or any object. They are collected on first use, which few requests need.
package final class KnownStacks {
    private let store: ObjectStore

    /// In lower case, because the names of objects are unique without regard to case.
    private lazy var names: Set<String> = {
        var found = Set(store.resources(ofKind: StackPolicy.kind).map(\.spec.name))
        func add(_ labels: [String: String]?) {
            if let stack = stackName(in: labels) { found.insert(stack) }
        }
        store.services.forEach { add($0.spec.labels) }
        store.networks.forEach { add($0.spec.labels) }
        store.secrets.forEach { add($0.spec.labels) }
        store.configs.forEach { add($0.spec.labels) }
        return Set(found.map { $0.lowercased() })
    }()

    package init(_ store: ObjectStore) { self.store = store }

    /// Whether the name begins with `STACK_` for a stack whose name has more than `length` bytes.
    package func containsOwner(of name: String, longerThan length: Int) -> Bool {
        let bytes = Array(name.lowercased().utf8.prefix(NameRule.maximumLength))
        return bytes.indices.contains { index in
            index > length && bytes[index] == UInt8(ascii: "_")
                && names.contains(String(decoding: bytes[..<index], as: UTF8.self))
        }
    }
}
