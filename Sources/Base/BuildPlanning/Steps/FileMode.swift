import SwarmCore

/// The value of `--chmod`: octal, or symbolic as for chmod(1) with no umask.
package struct FileMode: Sendable, Encodable {
    private struct Change: Sendable, Encodable {
        /// The bits of the named users.
        var mask: UInt32
        var sign: String
        var letters: String
    }

    private static let users: [Character: UInt32] = ["u": 0o4700, "g": 0o2070, "o": 0o1007, "a": 0o7777]
    private static let bits: [Character: UInt32] = ["r": 0o444, "w": 0o222, "x": 0o111, "s": 0o6000, "t": 0o1000]
    private static let shifts: [Character: UInt32] = ["u": 6, "g": 3, "o": 0]

    private var octal: UInt32?
    private var changes: [Change] = []

    init(_ text: String) throws(SwarmError) {
        let invalid: SwarmError = .invalid("--chmod=\(text) is invalid: write a mode such as 755 or u=rwX,go=rX")
        if text.first?.isNumber == true {
            guard let mode = UInt32(text, radix: 8), mode <= 0o7777 else { throw invalid }
            octal = mode
            return
        }
        guard text.utf8.count <= 256 else { throw invalid }
        for clause in text.split(separator: ",", omittingEmptySubsequences: false) {
            let who = clause.prefix { Self.users[$0] != nil }
            let mask = who.isEmpty ? 0o7777 : who.reduce(0) { $0 | Self.users[$1, default: 0] }
            var rest = clause[who.endIndex...]
            repeat {
                guard let sign = rest.popFirst(), "+-=".contains(sign) else { throw invalid }
                let letters = rest.prefix { "rwxXstugo".contains($0) }
                changes.append(Change(mask: mask, sign: String(sign), letters: String(letters)))
                rest = rest[letters.endIndex...]
            } while !rest.isEmpty
        }
    }

    /// Takes and returns permission bits.
    package func applied(to original: UInt32, isFolder: Bool) -> UInt32 {
        octal
            ?? changes.reduce(original) { mode, change in
                var bits: UInt32 = 0
                for letter in change.letters {
                    bits |= Self.bits[letter] ?? Self.shifts[letter].map { (mode >> $0 & 7) * 0o111 } ?? 0
                    if letter == "X", isFolder || original & 0o111 != 0 { bits |= 0o111 }
                }
                bits &= change.mask
                return change.sign == "+" ? mode | bits : change.sign == "-" ? mode & ~bits : mode & ~change.mask | bits
            }
    }
}
