import BuildPlanning

/// Turns buildah's output into what the client sees, and finds the reason for a failure in it.
struct BuildProgress {
    /// Begins the tags under which the cache keeps results. buildah prints all tags of an image, not only the new one.
    static let cachePrefix = "localhost/cache:"

    /// The names that the Dockerfile has for the IDs in buildah's store.
    let names: [String: String]
    private var step = ""
    private var error: String?

    init(names: [String: String]) { self.names = names }

    var failure: String {
        guard let error else { return "buildah failed" + (step.isEmpty ? "" : " at \(step)") }
        guard !step.isEmpty else { return error }
        if let end = error.firstRange(of: "\": copier: stat: ")?.upperBound {
            return "the build failed at \(step): \(error[end...]). Check the path, and that .dockerignore allows it"
        }
        guard let end = error.firstRange(of: "\": while running runtime: ")?.upperBound else { return error }
        return "the build failed at \(step): \(error[end...])"
    }

    /// Takes and returns whole lines.
    mutating func show(_ text: String) -> String {
        var shown = ""
        for bytes in text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).dropLast(
            text.utf8.last == 0x0A ? 1 : 0)
        {
            var line = String(decoding: bytes, as: UTF8.self)
            if line.hasPrefix("STEP ") || line.hasPrefix("[") && line.prefix(20).contains("] STEP ") {
                for (id, name) in names { line.replace(id, with: name) }
                if line.contains(": LABEL " + BuildahFile.volumeLabel) { line = Self.asVolume(line) }
                (step, error) = (String(line.prefix(500)), nil)
            } else if line.hasPrefix("Error: ") {
                error = String(line.dropFirst("Error: ".count))
            } else if isNoise(line) {
                continue
            }
            shown += line + "\n"
        }
        return shown
    }

    private static func asVolume(_ line: String) -> String {
        line.replacing(": LABEL ", with: ": VOLUME ").split(separator: " ")
            .map { $0.hasPrefix(BuildahFile.volumeLabel) ? $0.drop { $0 != "=" }.dropFirst() : $0 }
            .joined(separator: " ")
    }

    private func isNoise(_ line: String) -> Bool {
        // buildah warns about every ARG without a value, even one that it sets itself, such as TARGETARCH.
        line.contains(Self.cachePrefix) || line.hasPrefix("time=") && line.contains("build argument. Try adding")
    }
}
