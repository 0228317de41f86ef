import Events
import FoundationEssentials
import HostSystem
package import Logging
import Monitoring
package import SwarmCore
package import SwarmModel

/// Everything that an operator decides about one daemon.
///
/// A flag comes before `SWARMD_*` in the environment, that before `/etc/swarmd/swarmd.env`, that before the default.
package struct DaemonConfiguration: Sendable, Equatable {
    package var version: DaemonVersion = DaemonVersion(build: "")
    package var dataDirectory = "/var/lib/swarmd"
    package var runDirectory = "/run/swarmd"
    /// Where the API is served, as they were given.
    package var hosts = ["unix:///run/swarmd.sock"]
    /// The name or number of the group that may use the API's Unix sockets.
    package var socketGroup: String?
    /// Whether Docker's socket and data directory lead to ours.
    package var usesDockerPaths = true
    /// What `tcp://` addresses need.
    package var tls = APISecurity()
    /// Where Prometheus finds counts, as `ADDRESS:PORT`; nil serves none.
    package var metricsAddress: String?
    var metricsNeedToken: Bool = false
    /// A containerd that is there already; nil runs one of our own.
    package var containerdSocket: String?
    package var cgroupParent = "/swarmd"
    var runtimes = NodeRuntimes()
    var buildCacheMebibytes: UInt32 = 10240
    package var logLevel = Logger.Level.info
    var logFormat = LogEncoder.Format.logfmt
    /// `HOST`, `HOST:PORT` or networks: registries without a trusted certificate. All places' values add up.
    package var insecureRegistries: [String] = []
    package var registries = RegistryOptions()
    var features = FeatureSettingsTable()
    var peerPort: UInt16 = 2378
    var traces = TraceSettings()
    /// `key=value`: what the swarm knows as the labels of this node's engine.
    package var labels: [String] = []
    /// What tasks may claim of this node beside CPU and memory.
    package var genericResources: [GenericResource] = []
    /// UDP and TCP.
    package var gossipPort: UInt16 = 7946
    /// How quickly silence counts as death: `lan`, `wan`, or `local` for nodes of one machine.
    package var gossipProfile = GossipProfile.lan
    /// Removes containers, namespaces and links, then ends; the data directory keeps the rest.
    package var removesEverything = false
    /// Stops all containers and containerd, then exits.
    package var stopsContainers = false
    package var stopsKeeper = false
    /// Doubtful lines of the settings file, for the log.
    package internal(set) var warnings: [String] = []

    /// The texts from which ``genericResources`` are parsed together.
    var genericTerms: [String] = []

    /// The defaults.
    init() {}

    /// Reads the settings file, if there is one.
    package static func load(
        arguments: [String], environment: [String: String]
    ) throws(SwarmError) -> DaemonConfiguration {
        var (bytes, warnings): ([UInt8], [String]) = ([], [])
        do { bytes = try UserFile.bytes(SettingsFile.path) } catch {
            if FileManager.default.fileExists(atPath: SettingsFile.path) {
                warnings = ["\(error); its settings are not used"]
            }
        }
        var configuration = try DaemonConfiguration(
            arguments: arguments, environment: environment, file: SettingsFile(bytes)
        ) { path in
            let names: [String]? = try? FileManager.default.contentsOfDirectory(atPath: path)
            return names?.contains { $0 != "lost+found" } ?? FileManager.default.fileExists(atPath: path)
        }
        configuration.warnings += warnings
        return configuration
    }

    package init(arguments: [String], environment: [String: String], fileText: String?) throws(SwarmError) {
        let file = SettingsFile(Array((fileText ?? "").utf8))
        try self.init(arguments: arguments, environment: environment, file: file) { _ in false }
    }

    /// - Throws: `.invalidArgument` with the name of a key that is not known.
    init(
        arguments: [String], environment: [String: String], file: SettingsFile, isInUse: (String) -> Bool
    ) throws(SwarmError) {
        registries = RegistryOptions(environment: environment)
        traces = TraceSettings(environment: environment)
        var parser = SettingsParser(self)
        do throws(SwarmError) {
            try parser.read(file, overrides: SettingsMigration.keptPaths(in: file, isInUse: isInUse))
            try parser.read(environment: environment)
            try parser.read(arguments: arguments)
            self = parser.configuration
            _ = try addresses()
            try registries.validate()
            try runtimes.validate()
            for feature in DaemonFeatures.all { try feature.validate(self) }
        } catch {
            // A warning often explains the error, and no log will show it.
            let lines: [String] = [error.description] + parser.configuration.warnings
            throw lines.count == 1 ? error : SwarmError(error.code, lines.joined(separator: "\nwarning: "))
        }
    }

    /// The API's addresses.
    /// - Throws: `.invalidArgument` for one that cannot be, or that everybody on the network could command.
    package func addresses() throws(SwarmError) -> [APIAddress] {
        var addresses: [APIAddress] = []
        for host in hosts { addresses.append(try APIAddress(host)) }
        guard !addresses.isEmpty else {
            throw SwarmError(.invalidArgument, "no address to serve the API at: set --host")
        }
        guard let open = addresses.first(where: \.isTCP) else { return addresses }
        if tls.isOn {
            for (flag, value) in [
                ("--tlscacert", tls.authority), ("--tlscert", tls.certificate), ("--tlskey", tls.key),
            ] where value.isEmpty {
                throw SwarmError(.invalidArgument, "--tlsverify for \(open) needs \(flag) FILE")
            }
        } else if tls.acceptsTokens {
            for (flag, value) in [("--tlscert", tls.certificate), ("--tlskey", tls.key)] where value.isEmpty {
                throw SwarmError(.invalidArgument, "--tls for \(open) needs \(flag) FILE")
            }
        } else if !tls.allowsPlain {
            throw SwarmError(
                .invalidArgument,
                "host \(open): any client that can reach it would have root access. Give --tlsverify --tlscacert FILE "
                    + "--tlscert FILE --tlskey FILE, --tls with the last two for clients with tokens, or "
                    + "--insecure-tcp if nobody else can reach it")
        }
        return addresses
    }
}

/// Files of the API's TLS, in PEM.
package struct APISecurity: Sendable, Equatable {
    /// Clients must show a certificate of the authority.
    package var isOn = false
    /// TLS is on, and a client needs a token or, if there is an authority, a certificate. `isOn` takes precedence.
    package var acceptsTokens = false
    /// Every request over TCP needs a token.
    package var requiresToken = false
    package var allowsPlain = false
    package var authority = ""
    package var certificate = ""
    package var key = ""
}

/// `unix:///path` or `tcp://host:port`.
package enum APIAddress: Sendable, Equatable, CustomStringConvertible {
    case unix(path: String)
    case tcp(host: String, port: Int)

    /// - Throws: `.invalidArgument` with the address.
    package init(_ text: String) throws(SwarmError) {
        let refusal = SwarmError(.invalidArgument, "host \(text): must be unix:///path or tcp://address:port")
        if text.hasPrefix("unix:///") {
            self = .unix(path: String(text.dropFirst("unix://".count)))
            return
        }
        let rest = text.dropFirst("tcp://".count)
        guard text.hasPrefix("tcp://"), let colon = rest.lastIndex(of: ":"),
            let port = Int(rest[rest.index(after: colon)...]), (1...65_535).contains(port)
        else { throw refusal }
        let host = rest[..<colon].filter { $0 != "[" && $0 != "]" }
        self = .tcp(host: host.isEmpty ? "0.0.0.0" : host, port: port)
    }

    var isTCP: Bool { if case .tcp = self { true } else { false } }

    package var description: String {
        switch self {
        case .unix(let path): "unix://\(path)"
        case .tcp(let host, let port): "tcp://\(host):\(port)"
        }
    }
}

/// The network that gossip is tuned for.
package enum GossipProfile: String, Sendable {
    case lan, wan, local
}
