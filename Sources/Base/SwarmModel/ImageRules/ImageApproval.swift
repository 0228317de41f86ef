/// The result of the image checks that need a registry or a scanner, which the leader cannot do within a write.
///
/// Managers forward it to the leader, so the names of its properties are part of the peer protocol.
package struct ImageApproval: Sendable, Hashable, Codable {
    /// The image as the spec names it, with its digest.
    package var image: String
    /// The version of each image policy that the image passed, by the policy's ID.
    package var policyVersions: [String: UInt64]

    package init(image: String, policyVersions: [String: UInt64]) {
        (self.image, self.policyVersions) = (image, policyVersions)
    }
}
