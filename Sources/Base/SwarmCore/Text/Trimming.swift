extension BidirectionalCollection {
    /// Without the elements at either end for which `isDropped` holds.
    package func trimmed(of isDropped: (Element) -> Bool) -> SubSequence {
        var rest = drop(while: isDropped)
        while let last = rest.last, isDropped(last) { rest.removeLast() }
        return rest
    }
}

extension StringProtocol {
    /// Without the white space at its ends, which includes no-break spaces.
    package var trimmed: String { String(trimmed(of: \.isWhitespace)) }
}
