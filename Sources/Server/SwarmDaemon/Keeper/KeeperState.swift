import ContainerdRuntime
import DNSServer
import NameService

/// What the daemon and the keeper both hold, so that either can hand it to the other's successor.
struct KeeperState: Sendable {
    struct Resolver: Sendable {
        let settings: ResolverSettings
        let descriptors: [SharedDescriptor]

        var sockets: ResolverSockets { ResolverSockets(datagram: descriptors[0].number, stream: descriptors[1].number) }
    }

    var directory: ServiceDirectory = ServiceDirectory()
    /// By container.
    private(set) var resolvers: [String: Resolver] = [:]
    /// By path.
    var pipes: [String: OutputPipe] = [:]

    mutating func apply(_ message: KeeperMessage) {
        switch message.body {
        case .records(let update): update.apply(to: &directory)
        case .resolver(let id, let settings):
            resolvers[id] = Resolver(settings: settings, descriptors: message.descriptors)
        case .resolverClosed(let id): resolvers[id] = nil
        case .pipe(let settings): pipes[settings.path] = OutputPipe(settings, descriptor: message.descriptors[0])
        case .pipeClosed(let path): pipes[path] = nil
        case .hello, .stop, .busy, .sync, .done: break
        }
    }

    /// The messages that rebuild this state. The records come first, so that no resolver answers without them.
    var messages: [KeeperMessage] {
        var all: [KeeperMessage] = [
            KeeperMessage(.records(update: DirectoryUpdate(from: ServiceDirectory(), to: directory)))
        ]
        all += resolvers.map { KeeperMessage(.resolver(containerID: $0, settings: $1.settings), $1.descriptors) }
        all += pipes.values.map { KeeperMessage(.pipe(settings: $0.settings), [$0.descriptor]) }
        return all
    }
}
