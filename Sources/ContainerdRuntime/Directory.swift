import FoundationEssentials
import SwarmCore

enum Directory {
    /// Creates missing parents too.
    static func make(_ path: String) throws(SwarmError) {
        do {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        } catch {
            throw SwarmError(.resourceExhausted, "cannot create \(path)", cause: "\(error)", underlying: error)
        }
    }
}
