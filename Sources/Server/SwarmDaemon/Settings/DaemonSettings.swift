import ContainerdRuntime
import Events
import HostSystem
import Logging
import RegistryClient
import SwarmCore
import SwarmModel

/// Every setting of `swarmd`. Parsing, the variables' names, `--help` and the reference page come from this table.
enum DaemonSettings {
    static let all: [DaemonSetting] =
        node + RuntimeSettingRows.rows + api + registries + TraceSettingRows.rows
        + DaemonFeatures.all.flatMap { $0.settings } + commands

    private static let standard = DaemonConfiguration()

    private static let node: [DaemonSetting] = [
        DaemonSetting("data-dir", .value("DIR"), "Directory for persistent state", default: standard.dataDirectory) {
            $0.dataDirectory = $1.text
        },
        DaemonSetting(
            "run-dir", .value("DIR"), "Directory for state that a reboot may erase", default: standard.runDirectory
        ) { $0.runDirectory = $1.text },
        DaemonSetting("containerd", .value("SOCKET"), "Use this containerd instead of starting one") {
            $0.containerdSocket = $1.nonEmpty
        },
        DaemonSetting(
            "cgroup-parent", .value("PATH"), "Parent cgroup of all containers", default: standard.cgroupParent
        ) { $0.cgroupParent = $1.text },
        DaemonSetting(
            "log-level", .value("LEVEL"), "Least severe level to log: \(logLevels)", default: standard.logLevel.rawValue
        ) {
            let name = $1.text.lowercased()
            // dockerd has these two names.
            let level = ["warn": .warning, "fatal": .critical][name] ?? Logger.Level(rawValue: name)
            $0.logLevel = try $1.require(level, "log level", "one of \(logLevels)")
        },
        DaemonSetting("log-format", .value("FORMAT"), "Format of the daemon's log: logfmt or json", default: "logfmt") {
            // dockerd calls logfmt "text".
            let format = $1.text.lowercased() == "text" ? .logfmt : LogEncoder.Format(rawValue: $1.text.lowercased())
            $0.logFormat = try $1.require(format, "log format", "logfmt or json")
        },
        DaemonSetting(
            "build-cache-mib", .value("SIZE"), "Size in MiB above which the layer cache of builds is trimmed",
            default: "\(standard.buildCacheMebibytes)"
        ) { $0.buildCacheMebibytes = try $1.require(UInt32($1.text), "build cache size", "a whole number of MiB") },
        DaemonSetting("label", .value("KEY=VALUE"), "Engine label of this node; can be repeated") {
            guard $1.text.contains("="), !$1.text.hasPrefix("=") else {
                throw SwarmError(.invalidArgument, "bad attribute format: \($1.text) in \($1.place): must be key=value")
            }
            $1.add([$1.text], to: &$0.labels)
        },
        DaemonSetting(
            "node-generic-resource", .value("NAME=VALUE"),
            "Resource that tasks can reserve, such as a GPU; can be repeated"
        ) {
            $1.add($1.commaSeparated, to: &$0.genericTerms)
            $0.genericResources = try GenericResource.parse($0.genericTerms)
        },
        DaemonSetting(
            "gossip-port", .value("PORT"), "UDP and TCP port for failure detection", default: "\(standard.gossipPort)"
        ) {
            $0.gossipPort = try $1.require(UInt16($1.text).flatMap { $0 > 0 ? $0 : nil }, "gossip port", "1 to 65535")
        },
        DaemonSetting(
            "peer-port", .value("PORT"), "TCP port for peered swarms; the same on all nodes",
            default: "\(standard.peerPort)"
        ) {
            $0.peerPort = try $1.require(UInt16($1.text).flatMap { $0 > 0 ? $0 : nil }, "peer port", "1 to 65535")
        },
        DaemonSetting(
            "gossip-profile", .value("NAME"), "Failure-detection and leader-election timeouts: lan, wan or local",
            default: standard.gossipProfile.rawValue
        ) {
            $0.gossipProfile = try $1.require(
                GossipProfile(rawValue: $1.text.lowercased()), "gossip profile", "lan, wan or local")
        },
    ]

    private static let api: [DaemonSetting] = [
        DaemonSetting(
            "host", .value("ADDRESS"),
            "Serve the API at unix:///PATH or tcp://ADDRESS:PORT; can be repeated. TCP needs --tlsverify, --tls or "
                + "--insecure-tcp", default: standard.hosts.joined(separator: ",")
        ) { $1.add($1.commaSeparated, to: &$0.hosts) },
        DaemonSetting("group", .value("GROUP"), "Group that may use the API's Unix sockets, which gives it root access")
        {
            $0.socketGroup = $1.nonEmpty
        },
        DaemonSetting(
            "docker-paths", .value("BOOL"), "Redirect /var/run/docker.sock and /var/lib/docker to swarmd's own",
            default: "\(standard.usesDockerPaths)"
        ) { $0.usesDockerPaths = try $1.bool() },
        DaemonSetting(
            "tlsverify", .toggle,
            "Use TLS on TCP addresses and require a client certificate; needs --tlscacert, --tlscert and --tlskey"
        ) { $0.tls.isOn = try $1.bool() },
        DaemonSetting(
            "tls", .toggle,
            "Use TLS on TCP addresses and require a token, or with --tlscacert a token or a client certificate"
        ) { $0.tls.acceptsTokens = try $1.bool() },
        DaemonSetting("require-token", .toggle, "Require a token on TCP addresses, even with a client certificate") {
            $0.tls.requiresToken = try $1.bool()
        },
        DaemonSetting("tlscacert", .value("FILE"), "CA that signs the clients' certificates") {
            $0.tls.authority = $1.text
        },
        DaemonSetting("tlscert", .value("FILE"), "The daemon's TLS certificate") { $0.tls.certificate = $1.text },
        DaemonSetting("tlskey", .value("FILE"), "The daemon's TLS key") { $0.tls.key = $1.text },
        DaemonSetting("insecure-tcp", .toggle, "Serve TCP addresses without TLS, which gives every client root access")
        {
            $0.tls.allowsPlain = try $1.bool()
        },
        DaemonSetting("metrics-addr", .value("ADDRESS:PORT"), "Serve Prometheus metrics at /metrics on this address") {
            if !$1.text.isEmpty { _ = try APIAddress("tcp://" + $1.text) }
            $0.metricsAddress = $1.nonEmpty
        },
        DaemonSetting("metrics-require-token", .toggle, "Refuse requests for metrics that have no token") {
            $0.metricsNeedToken = try $1.bool()
        },
    ]

    private static let registries: [DaemonSetting] = [
        DaemonSetting(
            "insecure-registry", .value("HOST[:PORT]"),
            "Registry, or subnet of registries, that needs no trusted certificate; can be repeated"
        ) { $0.insecureRegistries += $1.words },
        DaemonSetting(
            "registry-mirror", .value("[REGISTRY=]URL"),
            "Mirror to try before Docker Hub, or before REGISTRY; can be repeated"
        ) { $1.add(try $1.words.map(RegistryMirror.init), to: &$0.registries.mirrors) },
        DaemonSetting(
            "registry-auth-file", .value("FILE"), "This node's registry logins and credential helpers",
            default: standard.registries.authFile
        ) { $0.registries.authFile = $1.text },
        DaemonSetting("http-proxy", .value("URL"), "Proxy for HTTP registries", default: "$HTTP_PROXY") {
            $0.registries.proxy.httpProxy = $1.text
        },
        DaemonSetting("https-proxy", .value("URL"), "Proxy for HTTPS registries", default: "$HTTPS_PROXY") {
            $0.registries.proxy.httpsProxy = $1.text
        },
        DaemonSetting("no-proxy", .value("LIST"), "Registries to reach without a proxy", default: "$NO_PROXY") {
            $0.registries.proxy.noProxy = $1.text
        },
        DaemonSetting("prefer-offline-images", .toggle, "Start tasks from a local tag without querying its registry") {
            $0.registries.prefersOfflineImages = try $1.bool()
        },
        DaemonSetting(
            "image-gc-high-threshold", .value("PERCENT"),
            "Disk usage at which unused images are removed; 100 turns removal off",
            default: "\(standard.registries.policy.highThreshold)"
        ) { $0.registries.policy.highThreshold = try $1.percent() },
        DaemonSetting(
            "image-gc-low-threshold", .value("PERCENT"),
            "Disk usage at which removal stops; 5 below the high threshold unless set"
        ) { $0.registries.lowThreshold = try $1.percent() },
        DaemonSetting(
            "image-gc-min-age", .value("DURATION"), "How long an image is kept after its last use",
            default: GoDuration.format(standard.registries.policy.minimumAge.wholeNanoseconds)
        ) { $0.registries.policy.minimumAge = try $1.duration() },
    ]

    private static let commands: [DaemonSetting] = [
        DaemonSetting(
            "remove-everything", .command,
            "Remove all containers, network namespaces and links, then exit. Images, volumes and swarm state stay in "
                + "--data-dir"
        ) { $0.removesEverything = try $1.bool() },
        DaemonSetting(
            "stop-containers", .command,
            "Stop all containers and containerd, then exit. For the host's shutdown, after the daemon has stopped"
        ) { $0.stopsContainers = try $1.bool() },
        DaemonSetting(
            "stop-keeper", .command,
            "Stop the process that serves DNS and logs container output while the daemon is stopped, then exit"
        ) { $0.stopsKeeper = try $1.bool() },
    ]

    private static let logLevels = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
}
