extension Sequence {
    /// The first element for each key, in their order.
    @inlinable package func withoutRepeats<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
        var seen: Set<Key> = []
        return filter { seen.insert(key($0)).inserted }
    }
}

extension Sequence where Element: Hashable {
    @inlinable package var withoutRepeats: [Element] { withoutRepeats { $0 } }
}
