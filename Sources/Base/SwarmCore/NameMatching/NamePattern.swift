/// What `--filter name=…` asks of containers, volumes and networks: Docker takes it for a regular expression that may
/// match anywhere, so that scripts write `name=^/web$`.
///
/// Known are characters, `.`, `[…]`, `*`, `+`, `?`, `|`, groups, `^`, `$` and `\`. All places in the pattern that a
/// name can be at are followed at once (Thompson, 1968): the work grows with the pattern's length times the name's,
/// whoever writes the pattern.
package struct NamePattern {
    /// In bytes; a longer pattern is only compared as it stands.
    package static let lengthMax = 512
    private static let depthMax = 32

    private indirect enum Part {
        case one(@Sendable (Character) -> Bool)
        case start, end
        case all([Part])
        case any([Part])
        case repeated(Part, atLeastOnce: Bool, once: Bool)
    }

    /// What a pattern comes down to; each goes on at the next unless it says otherwise.
    private enum Step {
        case one(@Sendable (Character) -> Bool)
        case start, end
        case fork(Int, Int)
        case done
    }

    private let text: String
    /// Empty when the pattern cannot be read.
    private var steps: [Step] = []

    package init(_ text: String) {
        self.text = text
        guard text.utf8.count <= Self.lengthMax else { return }
        var rest = Substring(text)
        guard let whole = Self.alternatives(&rest, depth: 0), rest.isEmpty else { return }
        append(whole)
        steps.append(.done)
    }

    package var isValid: Bool { !steps.isEmpty }

    /// Whether any pattern fits a name; no pattern is no condition.
    package static func fits(_ name: String, _ patterns: [String]?) -> Bool {
        patterns.map { $0.contains { NamePattern($0).matches(name) } } ?? true
    }

    package func matches(_ name: String) -> Bool {
        if name == text { return true }
        guard !steps.isEmpty else { return false }
        let characters = Array(name)
        var waiting: [Int] = []
        for position in 0...characters.count {
            // A match may begin anywhere.
            var (open, seen, reading) = (waiting + [0], Set<Int>(), [Int]())
            while let place = open.popLast() {
                guard seen.insert(place).inserted else { continue }
                switch steps[place] {
                case .done: return true
                case .one: reading.append(place)
                case .start: if position == 0 { open.append(place + 1) }
                case .end: if position == characters.count { open.append(place + 1) }
                case .fork(let one, let other): open += [one, other]
                }
            }
            guard position < characters.count else { break }
            waiting = reading.compactMap { place in
                guard case .one(let fits) = steps[place], fits(characters[position]) else { return nil }
                return place + 1
            }
        }
        return false
    }

    private mutating func append(_ part: Part) {
        switch part {
        case .one(let fits): steps.append(.one(fits))
        case .start: steps.append(.start)
        case .end: steps.append(.end)
        case .all(let parts): for part in parts { append(part) }
        case .any(let parts):
            var exits: [Int] = []
            for part in parts.dropLast() {
                let fork = steps.count
                steps.append(.done)
                append(part)
                exits.append(steps.count)
                steps.append(.done)
                steps[fork] = .fork(fork + 1, steps.count)
            }
            if let last = parts.last { append(last) }
            for exit in exits { steps[exit] = .fork(steps.count, steps.count) }
        case .repeated(let inner, let atLeastOnce, let once):
            let first = steps.count
            if !atLeastOnce { steps.append(.done) }
            append(inner)
            if !once { steps.append(.fork(first, steps.count + 1)) }
            if !atLeastOnce { steps[first] = .fork(first + 1, steps.count) }
        }
    }

    // MARK: Reading

    /// Nil when the pattern cannot be read; Docker's then fits only a name that equals it.
    private static func alternatives(_ rest: inout Substring, depth: Int) -> Part? {
        guard depth < depthMax else { return nil }
        var choices: [Part] = []
        repeat {
            if !choices.isEmpty { rest.removeFirst() }
            var parts: [Part] = []
            while let next = rest.first, next != "|", next != ")" {
                guard let part = piece(&rest, depth: depth) else { return nil }
                parts.append(part)
            }
            choices.append(.all(parts))
        } while rest.first == "|"
        return .any(choices)
    }

    private static func piece(_ rest: inout Substring, depth: Int) -> Part? {
        guard var part = atom(&rest, depth: depth) else { return nil }
        while let sign = rest.first, "*+?".contains(sign) {
            rest.removeFirst()
            part = .repeated(part, atLeastOnce: sign == "+", once: sign == "?")
        }
        return part
    }

    private static func atom(_ rest: inout Substring, depth: Int) -> Part? {
        switch rest.removeFirst() {
        case "^": return .start
        case "$": return .end
        case ".": return .one { _ in true }
        case "*", "+", "?": return nil
        case "[": return bracket(&rest)
        case "(":
            if rest.hasPrefix("?:") { rest.removeFirst(2) }
            guard let inner = alternatives(&rest, depth: depth + 1), rest.popFirst() == ")" else { return nil }
            return inner
        case "\\":
            guard let escaped = rest.popFirst() else { return nil }
            switch escaped {
            case "d": return .one { ("0"..."9").contains($0) }
            case "w": return .one { $0 == "_" || ($0.isASCII && ($0.isLetter || $0.isNumber)) }
            default: return .one { $0 == escaped }
            }
        case let plain: return .one { $0 == plain }
        }
    }

    private static func bracket(_ rest: inout Substring) -> Part? {
        let isInverted = rest.first == "^"
        if isInverted { rest.removeFirst() }
        var ranges: [ClosedRange<Character>] = []
        while let low = rest.popFirst() {
            if low == "]", !ranges.isEmpty {
                let known = ranges
                return .one { character in known.contains { $0.contains(character) } != isInverted }
            }
            var high = low
            if rest.first == "-", let last = rest.dropFirst().first, last != "]" {
                rest.removeFirst(2)
                high = last
            }
            guard low <= high else { return nil }
            ranges.append(low...high)
        }
        return nil
    }
}
