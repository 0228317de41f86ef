/// The common mistakes in a rule's regular expression. It is no parser, so Traefik may still find others.
struct RulePattern {
    /// Why Go would not compile it, such as `a lookahead or a lookbehind`.
    private(set) var mistake: String?
    /// Whether only a text with a brace can match it, because it has a placeholder such as `{name:.+}`.
    private(set) var needsPlaceholder: Bool = false

    init(_ text: String) {
        var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
        var depth: Int = 0
        var previous: Unicode.Scalar = "("
        var hasAlternatives: Bool = false
        var isInBraces: Bool = false
        while mistake == nil, let byte = rest.popFirst() {
            var symbol = Unicode.Scalar(byte)
            switch symbol {
            case "\\":
                // A quotation can hold anything.
                guard rest.first != UInt8(ascii: "Q") else { return }
                readEscape(&rest)
                symbol = "a"
            case "[": readClass(&rest)
            case "(":
                depth += 1
                if ["?=", "?!", "?<=", "?<!"].contains(where: { rest.starts(with: $0.utf8) }) {
                    mistake = "a lookahead or a lookbehind"
                }
            case ")":
                depth -= 1
                if depth < 0 { mistake = "a ) without its (" }
            case "*", "+": if previous == "(" || previous == "|" { mistake = "a \(symbol) that repeats nothing" }
            case "|": hasAlternatives = hasAlternatives || !isInBraces
            case "{":
                isInBraces = depth == 0 && rest.first.map { (0x61...0x7a).contains($0 | 0x20) } == true
                needsPlaceholder = needsPlaceholder || isInBraces
            case "}": isInBraces = false
            default: break
            }
            previous = symbol
        }
        if mistake == nil, depth > 0 { mistake = "a ( without its )" }
        if hasAlternatives { needsPlaceholder = false }
    }

    private mutating func readEscape(_ rest: inout ArraySlice<UInt8>) {
        guard let escaped = rest.popFirst() else {
            mistake = "a backslash at the end"
            return
        }
        // With a second digit, it is an octal number.
        if (0x31...0x39).contains(escaped), rest.first.map({ (0x30...0x37).contains($0) }) != true {
            mistake = "a backreference"
        } else if "pPx".utf8.contains(escaped), rest.first == UInt8(ascii: "{") {
            rest = rest.drop { $0 != UInt8(ascii: "}") }.dropFirst()
        }
    }

    private mutating func readClass(_ rest: inout ArraySlice<UInt8>) {
        if rest.first == UInt8(ascii: "^") { rest.removeFirst() }
        if rest.first == UInt8(ascii: "]") { rest.removeFirst() }
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "]") { return }
            if byte == UInt8(ascii: "\\") { rest = rest.dropFirst() }
            // A named class, such as [:alpha:], has a ] of its own.
            guard byte == UInt8(ascii: "["), rest.first == UInt8(ascii: ":"),
                let end = rest.firstIndex(of: UInt8(ascii: "]")), end > rest.startIndex + 1,
                rest[end - 1] == UInt8(ascii: ":")
            else { continue }
            rest = rest[(end + 1)...]
        }
        mistake = "a [ without its ]"
    }
}
