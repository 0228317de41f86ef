/// A restic repository, with the secrets that open it. A node gets them only while it backs up or restores.
package struct BackupTarget: ResourcePayload, Equatable {
    package static let kind: String = "backup-target"

    /// As restic writes it.
    package var address: String
    package var password: String
    /// Credentials and settings of the storage, such as `AWS_ACCESS_KEY_ID`.
    package var environment: [String: String] = [:]
    /// For SFTP: a private key, and lines of a `known_hosts` file.
    package var sshKey: String?
    package var knownHosts: String?
    /// PEM certificates to trust for the storage's TLS.
    package var caCertificates: String?

    package init(address: String, password: String) { (self.address, self.password) = (address, password) }
}
