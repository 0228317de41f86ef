import SwarmCore

/// The pattern in `${name#pattern}`, `${name%pattern}` or `${name/pattern/text}`. It has `*` and `?`, but no sets.
struct ValuePattern {
    typealias Text = ArraySlice<Unicode.Scalar>

    private enum Token: Equatable {
        case star, any
        case plain(Unicode.Scalar)
    }

    private var tokens: [Token] = []
    private let budget: ExpansionBudget

    init(_ pattern: Text, _ budget: ExpansionBudget) {
        self.budget = budget
        var rest = pattern
        while let scalar = rest.popFirst() {
            switch scalar {
            case "*": if tokens.last != .star { tokens.append(.star) }
            case "?": tokens.append(.any)
            case "\\": tokens.append(.plain(rest.popFirst() ?? scalar))
            default: tokens.append(.plain(scalar))
            }
        }
    }

    func removing(from value: Text, atEnd: Bool, longest: Bool) throws(SwarmError) -> Text {
        let lengths = atEnd ? try matches(tokens.reversed(), value.reversed()) : try matches(tokens, value)
        let length = (longest ? lengths.last : lengths.first) ?? 0
        return atEnd ? value.dropLast(length) : value.dropFirst(length)
    }

    func replacing(in value: Text, with replacement: Text, everywhere: Bool) throws(SwarmError) -> Text {
        var (result, rest): (Text, Text) = ([], value)
        repeat {
            guard let length = try matches(tokens, rest).last, length > 0 || value.isEmpty else {
                if let scalar = rest.popFirst() { result.append(scalar) }
                continue
            }
            try budget.spend(replacement.count)
            result += replacement
            rest = rest.dropFirst(length)
            if !everywhere { break }
        } while !rest.isEmpty
        return result + rest
    }

    /// The lengths of the prefixes that match, shortest first.
    private func matches(_ tokens: [Token], _ text: some Sequence<Unicode.Scalar>) throws(SwarmError) -> [Int] {
        func skippingStars(_ states: [Int]) -> Set<Int> {
            Set(states.flatMap { $0 < tokens.count && tokens[$0] == .star ? [$0, $0 + 1] : [$0] })
        }
        try budget.spend(ExpansionBudget.itemBytes)
        var states = skippingStars([0])
        var lengths: [Int] = states.contains(tokens.count) ? [0] : []
        for (index, scalar) in text.enumerated() {
            try budget.spend(ExpansionBudget.itemBytes * states.count)
            states = skippingStars(
                states.filter { $0 < tokens.count }.compactMap {
                    tokens[$0] == .star ? $0 : tokens[$0] == .any || tokens[$0] == .plain(scalar) ? $0 + 1 : nil
                })
            if states.isEmpty { break }
            if states.contains(tokens.count) { lengths.append(index + 1) }
        }
        return lengths
    }
}
