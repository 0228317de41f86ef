/// The secrets of one build, by ID. Printing them shows only the IDs.
package struct BuildSecrets: Sendable, Hashable, CustomStringConvertible, CustomReflectable {
    /// BuildKit's limit for one secret.
    package static let maximumBytes = 500 << 10
    package static let maximumCount = 32

    package var values: [String: [UInt8]] = [:]

    package init(_ values: [String: [UInt8]] = [:]) { self.values = values }

    package var description: String { values.keys.sorted().joined(separator: ", ") }
    package var customMirror: Mirror { Mirror(self, children: ["ids": description]) }
}
