/// For arrays in ascending order. They may hold equal elements.
extension Array where Element: Comparable {
    package mutating func insertInOrder(_ element: Element) { insert(element, at: lowerBound(of: element)) }

    /// Removes one occurrence, if there is any.
    package mutating func removeInOrder(_ element: Element) {
        let index: Int = lowerBound(of: element)
        if index < count, self[index] == element { remove(at: index) }
    }

    private func lowerBound(of element: Element) -> Int { indices.partitionPoint { self[$0] >= element } }
}

extension Range<Int> {
    /// Binary search. `matches` must be false up to the returned index, and true from there on.
    @inlinable package func partitionPoint(where matches: (Int) -> Bool) -> Int {
        var (low, high): (Int, Int) = (lowerBound, upperBound)
        while low < high {
            let middle: Int = (low + high) / 2
            if matches(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
