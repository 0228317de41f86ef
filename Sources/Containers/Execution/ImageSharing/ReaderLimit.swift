package import SwarmCore

/// Limits how many nodes read images from this one at a time, and with that the memory of the responses.
package struct ReaderLimit: Sendable {
    package static let maximumNodes: Int = 8
    /// A node loses its place after this long without a read.
    package static let idleTimeout: Duration = .seconds(2)

    private var lastRead: [String: Instant] = [:]

    package init() {}

    package mutating func admits(_ node: String, at now: Instant) -> Bool {
        if lastRead[node] == nil {
            lastRead = lastRead.filter { now - $0.value < Self.idleTimeout }
            guard lastRead.count < Self.maximumNodes else { return false }
        }
        lastRead[node] = now
        return true
    }
}
