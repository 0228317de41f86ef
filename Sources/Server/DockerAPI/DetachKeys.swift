import SwarmCore

/// The keys by which a client leaves a terminal while what runs there goes on.
///
/// They may come one by one or in one piece: what could be their beginning is held back until the next byte tells.
struct DetachKeys: Sendable, Equatable {
    /// Docker's own: ctrl-p, ctrl-q.
    private static let standard: [UInt8] = [16, 17]
    /// More than anybody presses: each byte of input may be compared with all of them.
    static let countMax = 64

    private let keys: [UInt8]
    private var held: [UInt8] = []

    /// - Parameter keys: as ``parse(_:)`` gives them; none are Docker's own.
    init(_ keys: [UInt8]) { self.keys = keys.isEmpty ? Self.standard : keys }

    /// Reads what `--detach-keys` takes, such as `ctrl-p,ctrl-q` or `a,b`; nil for what are no keys.
    static func parse(_ text: String) -> [UInt8]? {
        guard !text.isEmpty else { return [] }
        let words = text.split(separator: ",", omittingEmptySubsequences: false)
        let keys = words.compactMap(code)
        return keys.count == words.count && keys.count <= countMax ? keys : nil
    }

    private static func code(_ word: Substring) -> UInt8? {
        guard word.utf8.count != 1 else { return word.utf8.first }
        guard word != "DEL" else { return 127 }
        guard word.hasPrefix("ctrl-"), word.utf8.count == 6, let letter = word.utf8.last else { return nil }
        switch letter {
        case UInt8(ascii: "a")...UInt8(ascii: "z"): return letter - 96
        case UInt8(ascii: "@"), UInt8(ascii: "[")...UInt8(ascii: "_"): return letter - 64
        default: return nil
        }
    }

    /// - Returns: what goes on to the process, and whether the keys came after it; what follows them is dropped.
    mutating func receive(_ input: [UInt8]) -> (passed: [UInt8], isPressed: Bool) {
        var passed: [UInt8] = []
        for byte in input {
            held.append(byte)
            // Once a beginning leads nowhere, its end may still be another beginning.
            while !keys.starts(with: held) { passed.append(held.removeFirst()) }
            guard held.count < keys.count else {
                held = []
                return (passed, true)
            }
        }
        return (passed, false)
    }

    /// What was held back, once no more input comes.
    mutating func end() -> [UInt8] {
        defer { held = [] }
        return held
    }
}

extension EngineRoutes {
    /// - Parameter word: Docker calls those of an exec `escape` keys, and `detach` keys those of a container.
    static func detachKeys(_ text: String?, _ word: String) throws(SwarmError) -> [UInt8] {
        let text = text ?? ""
        guard let keys = DetachKeys.parse(text) else {
            throw SwarmError(.invalidArgument, "Invalid \(word) keys (\(text)) provided")
        }
        return keys
    }
}
