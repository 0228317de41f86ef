extension StringProtocol {
    /// gRPC makes the whole of Foundation visible, whose `contains` would add 50 MB of ICU and its users to `swarmd`.
    /// The compiler prefers this one, and `Scripts/test` fails to link if anything else needs them.
    package func contains(_ other: String) -> Bool { firstRange(of: other) != nil }
}
