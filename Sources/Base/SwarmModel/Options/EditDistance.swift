/// Levenshtein's distance, for suggesting a key in place of a mistyped one.
package enum EditDistance {
    /// `Int.max` if the typed text is longer than 64 bytes.
    package static func between(_ typed: [UInt8], _ known: [UInt8]) -> Int {
        guard typed.count <= 64 else { return .max }
        var row = Array(0...known.count)
        for (position, byte) in typed.enumerated() {
            var diagonal = row[0]
            row[0] = position + 1
            for column in known.indices {
                let cost = diagonal + (byte == known[column] ? 0 : 1)
                diagonal = row[column + 1]
                row[column + 1] = min(cost, row[column] + 1, row[column + 1] + 1)
            }
        }
        return row[known.count]
    }
}
