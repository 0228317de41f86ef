import FoundationEssentials
import SwarmCore

enum Directory {
    static func names(in path: String) throws(SwarmError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: path) } catch {
            throw SwarmError(.unavailable, "cannot list \(path)", cause: "\(error)", underlying: error)
        }
    }

    /// Creates missing parents too.
    static func make(_ path: String) throws(SwarmError) {
        do {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        } catch {
            throw SwarmError(.resourceExhausted, "cannot create \(path)", cause: "\(error)", underlying: error)
        }
    }
}
