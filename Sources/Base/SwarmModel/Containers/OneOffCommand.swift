/// The body of `POST /swarmd/services/{id}/run`.
package struct OneOffCommand: Sendable, Codable {
    /// Marks the container, which starts only once a client has attached.
    package static let containerLabel: String = ServiceOptionTable.prefix + "one-off"
    /// How long the job and its log stay after the command's end, if no client has removed them.
    package static let retention: Duration = .seconds(3600)

    package var arguments: [String]
    package var entrypoint: String?
    package var environment: [String]?
    package var user: String?
    package var directory: String?
    package var hasTerminal: Bool?
    package var takesInput: Bool?

    package init(_ arguments: [String]) { self.arguments = arguments }

    enum CodingKeys: String, CodingKey {
        case arguments = "Args"
        case entrypoint = "Entrypoint"
        case environment = "Env"
        case user = "User"
        case directory = "Dir"
        case hasTerminal = "Terminal"
        case takesInput = "OpenStdin"
    }
}

extension ServiceSpec {
    package static let runOfLabel: String = ServiceOptionTable.prefix + "run.of"

    /// Whether this is the job of `service run`.
    package var isOneOff: Bool { isJob && labels?[Self.runOfLabel] != nil }
}
