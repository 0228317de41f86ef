/// Remembers results that follow from one state of the store, so that a loop computes each of them once.
package final class Memo<Key: Hashable, Value> {
    private var values: [Key: Value] = [:]

    package init() {}

    package func value(for key: Key, _ compute: () -> Value) -> Value {
        if let known = values[key] { return known }
        let value: Value = compute()
        values[key] = value
        return value
    }
}
