/// For arrays in ascending order. They may hold equal elements.
extension Array where Element: Comparable {
    package mutating func insertInOrder(_ element: Element) { insert(element, at: lowerBound(of: element)) }

    /// Removes one occurrence, if there is any.
    package mutating func removeInOrder(_ element: Element) {
        let index: Int = lowerBound(of: element)
        if index < count, self[index] == element { remove(at: index) }
    }

    private func lowerBound(of element: Element) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if self[middle] < element { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
