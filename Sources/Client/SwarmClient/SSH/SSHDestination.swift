package import SwarmCore

/// The parts of `ssh://[user@]host[:port][/socket]`, and the `ssh` arguments that reach the daemon there.
package struct SSHDestination: Sendable, Equatable {
    /// The daemon to reach on a host that has both.
    package enum Preference: Sendable { case swarmd, docker, onlySwarmd }

    static let connectTimeoutSeconds = 30
    static let noSudoMessage: String = "cannot become root"

    package private(set) var user: String?
    package private(set) var host: String
    package private(set) var port: Int?
    /// The daemon's socket on the remote host, if it is not the default one.
    package private(set) var socket: String?
    package var preference = Preference.swarmd
    /// Whether `ssh` may prompt for a password or to confirm a host key.
    package var allowsPrompts = true
    /// Whether ssh and what it starts, such as the ssh of a `ProxyJump`, get no terminal and are all ended with the
    /// client. They do not see the token's variable, which a `SendEnv` would pass to every host.
    package var isConfined: Bool = false
    /// Whether a user other than root runs the remote command through `sudo`.
    package var usesSudo: Bool = false
    /// More of ssh's `-o` options.
    var options: [String] = []

    /// Parses the text after `ssh://`.
    package init(_ text: String) throws(SwarmError) {
        let authority = text.prefix { $0 != "/" }
        var address = authority
        // A password may contain a slash, so look for it in the whole text. The error must not repeat it.
        if let at = text.lastIndex(of: "@"), let colon = text[..<at].firstIndex(of: ":"),
            colon < authority.endIndex, at < authority.endIndex || Int(authority[colon...].dropFirst()) == nil
        {
            throw SwarmError(
                .invalidArgument, "invalid ssh address: it must not contain a password. Use a key or an ssh agent")
        }
        func invalid(_ reason: String) -> SwarmError {
            SwarmError(
                .invalidArgument, "invalid ssh address ssh://\(text): \(reason). Write ssh://[user@]host[:port]")
        }
        guard !text.contains("?"), !text.contains("#") else { throw invalid("it has a query or a fragment") }
        if let at = authority.lastIndex(of: "@") {
            // ssh may put the user and the host into a shell command, such as a ProxyCommand.
            guard let name = authority[..<at].percentDecoded, Self.isName(name, punctuation: "._-@+\\") else {
                throw invalid("the user name is not valid")
            }
            user = name
            address = authority[at...].dropFirst()
        }
        guard let (name, digits) = URLParts.split(address),
            let host = address.hasPrefix("[") ? name.percentDecoded : String(name),
            Self.isName(host, punctuation: "._-:%")
        else { throw invalid("the host name is not valid") }
        self.host = host
        if let digits {
            guard let number = UInt16(digits), number > 0 else {
                throw invalid("the port must be 1 to 65535")
            }
            port = Int(number)
        }
        let path = text[authority.endIndex...]
        guard path.count > 1 else { return }
        // These characters need no quoting in any remote shell.
        guard Self.isName(String(path), punctuation: "/._-+@:") else {
            throw invalid("the socket's path may contain only letters, digits and /._-+@:")
        }
        socket = String(path)
    }

    /// The arguments of `ssh`.
    package var arguments: [String] { connectionArguments + [usesSudo ? Self.asRoot(remoteCommand) : remoteCommand] }

    static func asRoot(_ command: String) -> String {
        #"sh -c '[ "$(id -u)" = 0 ] && exec "$@"; sudo -n sh -c : </dev/null && exec sudo -n "$@"; "#
            + "echo \(noSudoMessage) >&2; exit 1' sh \(command)"
    }

    /// The host follows `--`, so it is never read as an option.
    var connectionArguments: [String] {
        var words = ["-T", "-o", "ConnectTimeout=\(Self.connectTimeoutSeconds)"]
        if !allowsPrompts { words += ["-o", "BatchMode=yes"] }
        // A `ControlPersist` would leave a new master behind. One that exists is still used.
        if isConfined { words += ["-o", "ControlMaster=no"] }
        if let user { words += ["-l", user] }
        if let port { words += ["-p", String(port)] }
        return words + options.flatMap { ["-o", $0] } + ["--", host]
    }

    /// Chooses by which client is installed, not by which daemon answers: while one daemon restarts, commands must
    /// not go to the other. The script runs in `sh`, because the login shell may be fish or csh.
    private var remoteCommand: String {
        // The explicit address keeps root's own current context from leading elsewhere.
        if preference == .onlySwarmd {
            return "swarmctl --host \(socket.map { "unix://" + $0 } ?? EngineHost.standard) system dial-stdio"
        }
        let (first, second) = preference == .swarmd ? ("swarmctl", "docker") : ("docker", "swarmctl")
        let words = (socket.map { "--host unix://\($0) " } ?? "") + "system dial-stdio"
        return "sh -c 'if command -v \(first) >/dev/null; then exec \(first) \(words); "
            + "else exec \(second) \(words); fi'"
    }

    private static func isName(_ text: String, punctuation: String) -> Bool {
        !text.isEmpty && !text.hasPrefix("-") && text.isAlphanumeric(or: punctuation)
    }
}
