/// Keeps a value in shared storage, which is copied at the first write while it is shared.
///
/// A struct of many fields gets long routines that copy and destroy it, and so does every type that holds it. Those
/// cost compile time and run time. In this wrapper, a copy is one reference count.
@propertyWrapper @usableFromInline package struct CopyOnWrite<Value> {
    @safe @usableFromInline final class Storage {
        // A write goes through the only reference, to which Swift has checked exclusive access already.
        @exclusivity(unchecked) @usableFromInline var value: Value

        @inlinable init(_ value: Value) { unsafe self.value = value }
    }

    @usableFromInline var storage: Storage

    @inlinable package init(wrappedValue: Value) { storage = Storage(wrappedValue) }

    @inlinable package var wrappedValue: Value {
        _read { yield unsafe storage.value }
        _modify {
            if !isKnownUniquelyReferenced(&storage) { unshare() }
            yield unsafe &storage.value
        }
    }

    @inlinable @inline(never) mutating func unshare() { storage = Storage(wrappedValue) }
}

/// Storage that two threads can reach is never written.
extension CopyOnWrite: @unchecked Sendable where Value: Sendable {}

extension CopyOnWrite: Equatable where Value: Equatable {
    @inlinable package static func == (one: Self, other: Self) -> Bool {
        one.storage === other.storage || one.wrappedValue == other.wrappedValue
    }
}

extension CopyOnWrite: Hashable where Value: Hashable {
    @inlinable package func hash(into hasher: inout Hasher) { wrappedValue.hash(into: &hasher) }
}
