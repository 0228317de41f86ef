import LibCrypto
package import SwarmCore
package import SwarmModel

/// The rights of the client certificates that have one common name.
package struct ClientCertificateRole: ResourcePayload, Equatable {
    package static let kind = "certificate-role"
    /// The entry with this name applies to all certificates that have no entry of their own.
    package static let defaultName = "*"
    private static let nameBytesMax = 256

    package var commonName: String
    /// Nil refuses the certificate.
    package var role: Role?
    /// Nil if the role covers the whole swarm.
    package var stacks: [String]?

    package init(commonName: String, role: Role?, stacks: [String]? = nil) {
        (self.commonName, self.role, self.stacks) = (commonName, role, stacks)
    }

    /// Stands in for entries that cannot be read: without them, their certificates would be admins.
    package static let refuseOthers = ClientCertificateRole(commonName: defaultName, role: nil)

    /// A common name can be any text, which a resource's name cannot.
    static func resourceName(of commonName: String) -> String {
        String(SHA256.digest(of: Array(commonName.utf8)).suffix(32))
    }

    package func validate() throws(SwarmError) {
        let bytes = commonName.utf8
        guard (1...Self.nameBytesMax).contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else {
            throw SwarmError(
                .invalidArgument, "a common name must have 1 to \(Self.nameBytesMax) bytes and no control characters")
        }
        guard role != nil || stacks == nil else {
            throw SwarmError(.invalidArgument, "the role none cannot be limited to stacks: leave them out")
        }
        try StackList.check(stacks)
    }
}
