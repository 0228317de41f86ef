/// What a build tells its client.
package enum BuildProgress: Sendable, Equatable {
    /// A step begins, and the one before it has ended.
    case step(title: String)
    /// The step's layer.
    case layer(id: String, isCached: Bool)
    /// Whole lines.
    case output(String)
    case warning(String)

    /// For clients that show plain lines.
    package var text: String {
        switch self {
        case .step(let title): title + "\n"
        case .layer(let id, let isCached): "--> \(isCached ? "Using cache " : "")\(id.prefix(12))\n"
        case .output(let text): text
        case .warning(let text): "Warning: \(text)\n"
        }
    }
}
