import Ports

/// The open FIFO of one output stream of a container. It can be passed to another process.
package struct OutputPipe: Sendable {
    /// The names are keys in the keeper's protocol.
    package struct Settings: Sendable, Codable {
        package let path: String
        let containerID: String
        let isStandardError: Bool
        /// Nil if the output is not logged.
        let log: LogDestination?

        var stream: LogLine.Stream { isStandardError ? .stderr : .stdout }
    }

    package let settings: Settings
    package let descriptor: SharedDescriptor

    package init(_ settings: Settings, descriptor: SharedDescriptor) {
        (self.settings, self.descriptor) = (settings, descriptor)
    }
}

/// Is told which pipes a ``LogPump`` reads. It is called under the pump's lock, so it must not block.
package protocol OutputPipeObserver: Sendable {
    func pipeOpened(_ pipe: OutputPipe)
    func pipeClosed(path: String)
}
