/// What a manager has `swarmctl` do for a caller.
///
/// It travels as JSON on the process's standard input, which is a socket. The process closes its outputs when it is
/// done, and answers on that socket with a JSON object, which has `Error` after a failure.
package struct OperationOrder: Sendable, Codable {
    package enum Action: String, Sendable, Codable {
        case templates, check, plan, deploy, rollback, remove, rotate, edge

        package var changesSwarm: Bool { ![.templates, .check, .plan].contains(self) }
        /// Builds and moves of volumes can take long.
        package var timeoutSeconds: UInt32 { self == .templates || self == .check ? 25 : 2 * 3600 }
    }

    /// The body of `POST /swarmd/edge/enable`: flags of `edge enable`, with the roots in place of their file.
    package struct Edge: Sendable, Codable {
        package var email: String?
        package var directory: String?
        package var caCertificates: String?
        package var image: String?
        package var mount: String?

        package enum CodingKeys: String, CodingKey, CaseIterable {
            case email = "Email", directory = "Directory", caCertificates = "CACertificates", image = "Image"
            case mount = "Mount"
        }

        package var flags: [String] {
            let values: KeyValuePairs<String, String?> = [
                "email": email, "acme-directory": directory, "image": image, "mount": mount,
            ]
            return values.compactMap { name, value in value.map { "--\(name)=\($0)" } }
        }
    }

    package static let verb: String = "run-operation"

    package var action: Action
    /// A stack's name, or a config's ID.
    package var subject: String
    package var source: StoredSource?
    package var registry: StackUpload.Registry?
    package var revision: Int?
    package var base: String?
    /// A config's new content, in Base64.
    package var data: String?
    package var edge: Edge?
    package var acceptsDataLoss: Bool?

    package init(_ action: Action, _ subject: String = "") { (self.action, self.subject) = (action, subject) }
}
