/// The version of the protocols between nodes.
///
/// New fields and new message kinds need no new version; see `Sources/Documentation/internals/formats.md`.
package enum WireVersion {
    package static let current: UInt8 = 2
}
