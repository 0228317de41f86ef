/// Passes a step's output on, and finds buildah's reason for a failure in it.
struct RunOutput {
    private static let exitPrefix: String = "Error: while running runtime: "

    private(set) var failure: String = "buildah failed"

    /// Takes and returns whole lines.
    mutating func show(_ text: String) -> String {
        var shown = ""
        for bytes in text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).dropLast(
            text.utf8.last == 0x0A ? 1 : 0)
        {
            let line = String(decoding: bytes, as: UTF8.self)
            // The step's last line may have no end.
            if let range = line.firstRange(of: Self.exitPrefix) {
                failure = String(line[range.upperBound...].prefix(500))
                if range.lowerBound > line.startIndex { shown += line[..<range.lowerBound] + "\n" }
                continue
            }
            if line.hasPrefix("Error: ") { failure = String(line.dropFirst("Error: ".count).prefix(500)) }
            shown += line + "\n"
        }
        return shown
    }
}
