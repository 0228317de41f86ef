import CBuildInfo
import CLinux
import Foundation  // all of it: see `selfContained` in Package.swift
import Glibc
import Logging
import SwarmCore
import SwarmDaemon

let usage = """
    swarmd: a node of a swarm.
      --data-dir DIR        state, default /var/lib/swarmd
      --run-dir DIR         what a reboot may lose, default /run/swarmd
      --host ADDRESS        where the API is served, default unix:///run/swarmd.sock; may be repeated.
                            tcp://ADDRESS:PORT needs --tlsverify with the three files below, or --insecure-tcp
      --group GROUP         a group that may use the API's Unix sockets, which makes its members root
      --docker-paths BOOL   whether /var/run/docker.sock and /var/lib/docker lead to swarmd's; default true
      --tlsverify           clients over TCP must show a certificate of --tlscacert FILE;
                            --tlscert FILE and --tlskey FILE are the daemon's own
      --insecure-tcp        serve tcp:// without TLS: whoever reaches it is root on this machine
      --metrics-addr ADDRESS:PORT  counts for Prometheus at /metrics, under Docker's names
      --containerd SOCKET   use this containerd; by default swarmd runs its own
      --cgroup-parent PATH  default /swarmd
      --log-level LEVEL     debug, info, warning, error
      --label KEY=VALUE     a label of this node's engine; may be repeated
      --node-generic-resource NAME=VALUE  what tasks may claim beside CPU and memory; may be repeated
      --insecure-registry HOST[:PORT]  a registry without a trusted certificate, or a network of them; may be repeated
      --registry-mirror [REGISTRY=]URL  try this mirror before Docker Hub, or before REGISTRY; may be repeated
      --registry-auth-file FILE  this node's logins and credential helpers, default /etc/swarmd/registry-auth.json
      --http-proxy URL, --https-proxy URL, --no-proxy LIST  for registries; default HTTP_PROXY, HTTPS_PROXY, NO_PROXY
      --prefer-offline-images  start tasks from a local tag without querying its registry
      --image-gc-high-threshold PERCENT  disk usage at which unused images are removed, default 85; 100 turns it off
      --image-gc-low-threshold PERCENT   disk usage at which their removal stops, default 5 below the high threshold
      --image-gc-min-age DURATION        how long an image is kept after its last use, default 5m
      --gossip-port PORT    UDP and TCP, default 7946
      --gossip-profile NAME  how soon silence counts, a leader's too: lan (default), wan, or local (one machine)
      --remove-everything   remove containers, namespaces and links, then end; --data-dir keeps the rest: images,
                            volumes, and what the node knows of its swarm
      --stop-containers     stop all containers and containerd, then exit; for the host's shutdown, after swarmd
      --version             print the version and the commit
    Each but the last three is also SWARMD_DATA_DIR and so on, in the environment or in /etc/swarmd/swarmd.env.
    """
let arguments = Array(CommandLine.arguments.dropFirst())
if arguments.contains("--help") || arguments.contains("-h") {
    print(usage)
    exit(0)
}
if arguments == ["--version"] {
    print(DaemonVersion.line(commit: unsafe String(cString: build_info_commit())))
    exit(0)
}
unsafe clinux_widen_heap_caches(CommandLine.unsafeArgv)
// Containers read files that the daemon writes, so their modes must not depend on how it was started.
umask(0o022)
do {
    let file = try? String(contentsOf: URL(filePath: DaemonConfiguration.file), encoding: .utf8)
    let configuration = try DaemonConfiguration(
        arguments: arguments, environment: ProcessInfo.processInfo.environment, fileText: file)
    LoggingSystem.bootstrap { StreamLogHandler.standardError(label: $0) }
    var logger = Logger(label: "swarmd")
    logger.logLevel = configuration.logLevel
    try await Daemon.run(configuration, logger: logger)
    DaemonProcess.exit(code: 0)
} catch {
    print("swarmd: \(error)")
    DaemonProcess.exit(code: 1)
}
