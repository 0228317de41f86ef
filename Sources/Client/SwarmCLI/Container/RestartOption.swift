import APITypes
import SwarmCore

/// `--restart`: `no`, `always`, `unless-stopped`, `on-failure[:COUNT]`.
extension ContainerBody.RestartRule {
    static let names = ["no", "on-failure", "always", "unless-stopped"]

    init(_ text: String) throws(SwarmError) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 1 || !parts[0].isEmpty else {
            throw SwarmError(
                .invalidArgument, "invalid restart policy format: no policy provided before colon")
        }
        guard let count = parts.count > 1 && !parts[1].isEmpty ? Int(parts[1]) : 0 else {
            throw SwarmError(
                .invalidArgument, "invalid restart policy format: maximum retry count must be an integer")
        }
        self.init(name: parts[0], maximumRetries: count)
    }
}
