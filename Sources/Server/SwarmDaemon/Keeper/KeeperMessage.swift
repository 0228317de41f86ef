import ContainerdRuntime
import DNSServer
import NameService

/// A message between the daemon and the keeper. During an upgrade, the two belong to different releases.
struct KeeperMessage: Sendable {
    /// The names are keys in the protocol, as are those of the values' fields.
    enum Body: Sendable, Codable {
        /// The daemon's first message. The keeper stops reading the pipes, and replies with its state and `done`.
        /// A keeper of 0.5 requires the list, which is empty.
        case hello(apiSockets: [String])
        /// In place of `hello`: the keeper replies `done` and exits.
        case stop
        /// The reply to `hello` or `stop` while another daemon is connected.
        case busy
        /// The keeper replies `done` once all earlier messages are in effect.
        case sync
        case done(counts: QueryCounts)

        case records(update: DirectoryUpdate)
        /// With the UDP socket and the TCP socket.
        case resolver(containerID: String, settings: ResolverSettings)
        case resolverClosed(containerID: String)
        /// With the pipe.
        case pipe(settings: OutputPipe.Settings)
        case pipeClosed(path: String)

        var descriptorCount: Int {
            switch self {
            case .resolver: 2
            case .pipe: 1
            default: 0
            }
        }
    }

    let body: Body
    let descriptors: [SharedDescriptor]

    init(_ body: Body, _ descriptors: [SharedDescriptor] = []) { (self.body, self.descriptors) = (body, descriptors) }
}
