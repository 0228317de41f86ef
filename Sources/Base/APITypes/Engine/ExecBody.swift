/// The body of `POST /containers/{id}/exec`.
package struct ExecBody: Sendable, Codable {
    package var User: String?
    package var Privileged: Bool?
    package var Tty: Bool?
    /// Rows first.
    package var ConsoleSize: [Int]?
    package var AttachStdin: Bool?
    package var AttachStdout: Bool?
    package var AttachStderr: Bool?
    package var Env: [String]?
    package var WorkingDir: String?
    package var Cmd: [String]?
    package var DetachKeys: String?
    /// Docker's client sends it here too, but the one of ``ExecStartBody`` decides.
    package var Detach: Bool?

    package init() {}
}

/// The body of `POST /exec/{id}/start`.
package struct ExecStartBody: Sendable, Codable {
    package var Detach: Bool?
    package var Tty: Bool?
    package var ConsoleSize: [Int]?
    package var DetachKeys: String?

    package init(detach: Bool, tty: Bool, consoleSize: [Int]?) {
        (Detach, Tty, ConsoleSize) = (detach, tty, consoleSize)
    }
}
