/// A shell pattern with `*`, `?`, `[a-z]` and `\`. Matching takes at most quadratic time.
package struct Glob: Sendable {
    private enum Token: Sendable {
        case star
        case one(of: [ClosedRange<UInt32>], isNegated: Bool)

        func accepts(_ scalar: Unicode.Scalar) -> Bool {
            guard case .one(let ranges, let isNegated) = self else { return false }
            return ranges.contains { $0.contains(scalar.value) } != isNegated
        }
    }

    private var tokens: [Token] = []

    package static func hasWildcards(_ pattern: some StringProtocol) -> Bool {
        var rest = pattern.scalars
        while let scalar = rest.popFirst() {
            if ["*", "?", "["].contains(scalar) { return true }
            if scalar == "\\" { rest = rest.dropFirst() }
        }
        return false
    }

    package init(_ pattern: String) {
        var rest = pattern.unicodeScalars[...]
        let lastBracket = rest.lastIndex(of: "]")
        while var scalar = rest.popFirst() {
            switch scalar {
            case "*": tokens.append(.star)
            case "?": tokens.append(.one(of: [], isNegated: true))
            case "[" where lastBracket.map { $0 >= rest.startIndex } == true: tokens.append(Self.set(&rest))
            default:
                if scalar == "\\" { scalar = rest.popFirst() ?? scalar }
                tokens.append(.one(of: [scalar.value...scalar.value], isNegated: false))
            }
        }
    }

    private static func set(_ rest: inout Substring.UnicodeScalarView) -> Token {
        let isNegated = rest.first == "^"
        if isNegated { rest.removeFirst() }
        var ranges: [ClosedRange<UInt32>] = []
        while var low = rest.popFirst(), low != "]" {
            if low == "\\" { low = rest.popFirst() ?? low }
            var high = low
            if rest.first == "-", let last = rest.dropFirst().first, last != "]" {
                high = last
                rest = rest.dropFirst(2)
            }
            if low <= high { ranges.append(low.value...high.value) }
        }
        return .one(of: ranges, isNegated: isNegated)
    }

    package func matches(_ name: Substring) -> Bool {
        var (text, rest) = (name.unicodeScalars, tokens[...])
        var retry: (text: Substring.UnicodeScalarView, rest: ArraySlice<Token>)?
        while true {
            if case .star = rest.first {
                rest.removeFirst()
                retry = (text, rest)
            } else if let scalar = text.first, rest.first?.accepts(scalar) == true {
                (text, rest) = (text.dropFirst(), rest.dropFirst())
            } else if text.isEmpty && rest.isEmpty {
                return true
            } else {
                guard let last = retry, !last.text.isEmpty else { return false }
                (text, rest) = (last.text.dropFirst(), last.rest)
                retry = (text, rest)
            }
        }
    }
}
