import SwarmClient
import SwarmCore

/// Finds the daemon for a command line, from its global flags, the environment and the stored contexts.
struct EndpointResolver {
    /// The data directory identifies a swarmd host also while the daemon is stopped.
    private static let swarmdPaths = ["/run/swarmd.sock", "/var/lib/swarmd"]

    let store: ContextStore
    private let flags: ParsedFlags
    private let environment: [String: String]

    init(_ flags: ParsedFlags, _ environment: [String: String]) {
        (self.flags, self.environment, store) = (flags, environment, ContextStore(environment: environment))
    }

    init(_ invocation: Invocation) { self.init(invocation.globals, invocation.environment) }

    /// Whether a flag or a variable names the daemon, so that the current context has no effect.
    var isOverridden: Bool {
        let contexts: [String?] = [flags.text("context"), environment["DOCKER_CONTEXT"]]
        return ContextSelection.address(flags, environment) != nil || contexts.contains { $0?.isEmpty == false }
    }

    /// Whether the default context stands for a daemon. On a laptop, it usually does not.
    var hasDefaultDaemon: Bool { ContextSelection.address(flags, environment) != nil || isSwarmdHost }

    private var isSwarmdHost: Bool { Self.swarmdPaths.contains { LocalFile.isFolder($0) != nil } }

    /// Like Docker's client, warns about an unreadable `config.json` and continues without it.
    func selection(warn: (String) -> Void) throws(SwarmError) -> ContextSelection {
        try ContextSelection(flags: flags, environment: environment, isSwarmdHost: isSwarmdHost) {
            do throws(SwarmError) {
                return try store.current()
            } catch {
                warn("WARNING: \(error.message)")
                return nil
            }
        }
    }

    func host(ofContext name: String) throws(SwarmError) -> EngineHost {
        guard name == DockerContext.defaultName else { return try store.host(of: name) }
        let address = ContextSelection.address(flags, environment)
        return try EngineHost(address ?? EngineHost.standard, security: TLSFlags.security(flags, environment, address))
    }

    /// A stored context, or the default one as the flags and the environment define it.
    func context(named name: String) throws(SwarmError) -> DockerContext {
        guard name == DockerContext.defaultName else { return try store.load(name) }
        let host = try host(ofContext: name)
        var context = DockerContext(name: name, host: host.description)
        guard let security = host.security else { return context }
        context.skipsVerification = security.authority == nil
        for (file, path) in zip(DockerContext.tlsFileNames, [security.authority, security.certificate, security.key]) {
            if let path { context.tlsFiles[file] = try TextFile.bytes(path) }
        }
        return context
    }
}
