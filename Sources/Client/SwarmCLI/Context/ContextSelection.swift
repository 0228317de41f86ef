package import SwarmCore

/// The context that a command line selects.
package struct ContextSelection: Sendable, Equatable {
    package private(set) var context = DockerContext.defaultName
    /// Explains why Docker's current context is not followed.
    package private(set) var note: String?

    /// Docker's precedence: `--context` or `--host`, the host variables, `DOCKER_CONTEXT`, the current context.
    ///
    /// A machine that runs swarmd does not follow a current context that Docker's client selected. Scripts there rely
    /// on `swarmctl` meaning the local swarmd, and the context may well name another production swarm.
    package init(
        flags: ParsedFlags, environment: [String: String], isSwarmdHost: Bool, current: () -> ContextStore.Current?
    ) throws(SwarmError) {
        if let name = flags.text("context"), !name.isEmpty {
            guard (flags.text("host") ?? "").isEmpty else {
                throw SwarmError(.invalidArgument, "conflicting options: cannot specify both --host and --context")
            }
            context = name
        } else if Self.address(flags, environment) != nil {
            return
        } else if let name = environment["DOCKER_CONTEXT"], !name.isEmpty {
            context = name
        } else if let current = current(), current.name != DockerContext.defaultName {
            if current.isSelectedBySwarmctl || !isSwarmdHost {
                context = current.name
            } else {
                note =
                    "Using this machine's swarmd, not Docker's current context \"\(current.name)\". "
                    + "To follow it, run `swarmctl context use \(current.name)`."
            }
        }
    }

    /// The address that `--host` or a variable gives to the default context.
    static func address(_ flags: ParsedFlags, _ environment: [String: String]) -> String? {
        [flags.text("host"), environment["SWARM_HOST"], environment["DOCKER_HOST"]].compactMap { $0 }
            .first { !$0.isEmpty }
    }
}
