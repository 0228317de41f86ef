package import SwarmCore

/// The secrets of one build, by ID. Printing them shows only the IDs.
package struct BuildSecrets: Sendable, Hashable, CustomStringConvertible, CustomReflectable {
    /// BuildKit's limit for one secret.
    package static let maximumBytes = 500 << 10
    package static let maximumCount = 32
    package static let maximumIDBytes = 255

    /// An ID may contain slashes and dots, so it is no file name.
    package var values: [String: [UInt8]] = [:]

    package init(_ values: [String: [UInt8]] = [:]) { self.values = values }

    package var description: String { values.keys.sorted().joined(separator: ", ") }
    package var customMirror: Mirror { Mirror(self, children: ["ids": description]) }

    /// Adds or replaces a secret, within the limits.
    package mutating func set(_ id: String, to value: [UInt8]) throws(SwarmError) {
        guard (1...Self.maximumIDBytes).contains(id.utf8.count), id.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
            throw SwarmError(
                .invalidArgument,
                "the ID of a build secret must have 1 to \(Self.maximumIDBytes) bytes, and no control characters")
        }
        guard value.count <= Self.maximumBytes else {
            throw SwarmError(.invalidArgument, "build secret \(id) is larger than \(Self.maximumBytes >> 10) KiB")
        }
        guard values[id] != nil || values.count < Self.maximumCount else {
            throw SwarmError(.invalidArgument, "a build can have at most \(Self.maximumCount) secrets")
        }
        values[id] = value
    }
}
