/// A version of the protocols between nodes. Two nodes use the newest one that both support.
///
/// New fields and new message kinds need no new version; see `Sources/Documentation/internals/formats.md`.
package enum WireVersion: UInt8, Sendable, CaseIterable, Comparable {
    /// Positional, with objects as JSON. Anything unknown is an error.
    case v1 = 1
    /// Adds named fields and packed objects. Unknown fields and kinds are skipped.
    case v2 = 2

    package static let newest = v2

    package static func < (left: WireVersion, right: WireVersion) -> Bool { left.rawValue < right.rawValue }
}
