package import SwarmCore

/// Every `com.swarmd.*` option of a service. Each property is one row.
///
/// Validation, `swarmctl`'s flags and completion, `x-swarmd` and the reference page come from these rows. Code reads a
/// value by its property's name: `spec.options.restartMaxDelay`.
package struct ServiceOptionTable: Sendable {
    package let drainTimeout = ServiceOption<Duration?>(
        "drain.timeout", .optional(.duration(.zero ... .seconds(24 * 3600))), default: nil, scope: .policy,
        help: "Longest wait for open connections before the stop signal (default: the stop grace period)")

    package let drainMin = ServiceOption<Duration?>(
        "drain.min", .optional(.duration(.zero ... .seconds(3600))), default: nil, scope: .policy,
        help: "Shortest wait before the stop signal, for proxies that address tasks (default 0s; 5s with dnsrr)")

    package let drainPreStop = ServiceOption<String?>(
        "drain.pre-stop", .optional(.command), default: nil, scope: .version,
        help: "Command to run in a task before its stop signal")

    package let readyHTTP = ServiceOption<HTTPProbeTarget?>(
        "ready.http", .optional(.text("port/path", "PORT/PATH, such as 8080/ready")), default: nil, scope: .version,
        help: "Send traffic to a task only while a GET of PORT/PATH returns 2xx or 3xx")

    package let readyTCP = ServiceOption<UInt16?>(
        "ready.tcp", .optional(.number(1...65_535, name: "port")), default: nil, scope: .version,
        help: "Send traffic to a task only while this port accepts connections")

    package let readyCommand = ServiceOption<String?>(
        "ready.cmd", .optional(.command), default: nil, scope: .version,
        help: "Send traffic to a task only while this command succeeds in it")

    package let readyInterval = ServiceOption<Duration>(
        "ready.interval", .duration(.milliseconds(100) ... .seconds(3600)), default: .seconds(1), scope: .version,
        help: "Time between readiness probes")

    package let readyTimeout = ServiceOption<Duration>(
        "ready.timeout", .duration(.milliseconds(100) ... .seconds(600)), default: .seconds(2), scope: .version,
        help: "Longest time that one readiness probe may take")

    package let readyFailures = ServiceOption<Int>(
        "ready.failures", .number(1...100), default: 2, scope: .version,
        help: "Failed probes in a row that take a task out of traffic")

    package let readyIgnorePorts = ServiceOption<[TaskPort]>(
        "ready.ignore-ports", .list("ports such as 443 or 53/udp", maximum: 64), default: [], scope: .policy,
        help: "Do not check that tasks listen on these target ports")

    package let healthHTTP = ServiceOption<HTTPProbeTarget?>(
        "health.http", .optional(.text("port/path", "PORT/PATH, such as 8080/health")), default: nil, scope: .version,
        replacesTasks: true, help: "Check health without a process: a GET of PORT/PATH must return 2xx or 3xx")

    package let healthTCP = ServiceOption<UInt16?>(
        "health.tcp", .optional(.number(1...65_535, name: "port")), default: nil, scope: .version, replacesTasks: true,
        help: "Check health without a process: this port must accept connections")

    package let primaryHTTP = ServiceOption<HTTPProbeTarget?>(
        "primary.http", .optional(.text("port/path", "PORT/PATH, such as 8008/primary")), default: nil, scope: .version,
        help: "Send the service's traffic only to the task in which a GET of PORT/PATH returns 2xx or 3xx")

    package let primaryCommand = ServiceOption<String?>(
        "primary.cmd", .optional(.command), default: nil, scope: .version,
        help: "Send the service's traffic only to the task in which this command succeeds")

    package let primaryInterval = ServiceOption<Duration?>(
        "primary.interval", .optional(.duration(.milliseconds(100) ... .seconds(60))), default: nil, scope: .version,
        help: "Time between the probes for the primary (default 500ms; 1s with a command)")

    package let primaryHandOver = ServiceOption<String?>(
        "primary.hand-over", .optional(.command), default: nil, scope: .policy,
        help: "Command to run in the primary before it is replaced, and again until another task has the role")

    package let updateDeadline = ServiceOption<Duration?>(
        "update.deadline", .durationOrOff(maximum: .seconds(7 * 24 * 3600)), default: .seconds(600), scope: .policy,
        help: "An update without progress for this long takes its failure action")

    package let updateRequireListening = ServiceOption(
        "update.require-listening", .bool, default: true, scope: .policy,
        help: "An update waits until its tasks listen on the published and routed ports on which the old ones do")

    package let releaseCommand = ServiceOption<String?>(
        "release.command", .optional(.command), default: nil, scope: .version,
        help: "Command to run once in a new version before its first task starts, such as a migration")

    package let canarySteps = ServiceOption<[CanaryStep]>(
        "canary.steps", .canarySteps, default: [], scope: .policy,
        help: "Give a new version rising shares of new connections, such as 5%:10m,25%:manual")

    package let action = ServiceOption<ServiceAction?>(
        "do", .optional(.choice()), default: nil, scope: .policy,
        help: "Advance a canary, retry a job's failed run, or skip the release command. This label is not stored")

    package let lbPolicy = ServiceOption<BalancingAlgorithm>(
        "lb.policy", .choice(), default: .roundRobin, scope: .policy,
        help: "How a task is chosen: round-robin, source-hash or prefer-local")

    package let lbRateLimit = ServiceOption<ConnectionRate?>(
        "lb.rate-limit", .optional(.text("rate", "a rate such as 100/s, 100/m or 100/h, of 1 to 1000000")),
        default: nil, scope: .protection,
        help: "New connections allowed for each client address on each node, such as 100/s")

    package let publishAddress = ServiceOption<[IPSubnet]>(
        "publish.address", .list("addresses or subnets", maximum: 64), default: [],
        scope: .protection,
        help: "Publish ports only on the nodes' addresses that are, or lie in, one of these")

    package let portAddresses = ServiceOption<[PortAddress]>(
        "publish.address-by-port", .list("items such as 127.0.0.1:5432 or [::1]:53/udp", maximum: 256), default: [],
        scope: .protection,
        help: "Publish each of these ports only on its own addresses")

    package let publishFrom = ServiceOption<[IPSubnet]>(
        "publish.from", .list("addresses or subnets", maximum: 1024), default: [],
        scope: .protection,
        help: "Accept connections to published ports only from these addresses or subnets")

    package let allowFrom = ServiceOption<[AllowRule]?>(
        "allow.from", .optional(.rules(like: "web:5432,monitoring/*:9187")), default: nil,
        scope: .protection,
        help: "Accept connections only from these services, such as web:5432,monitoring/*:9187, or from none")

    package let allowTo = ServiceOption<[EgressRule]?>(
        "allow.to", .optional(.rules(like: "10.1.0.0/16:5432,internet:443")), default: nil,
        scope: .protection,
        help: "Connect beyond the service's networks only to these, such as 10.1.0.0/16:5432,internet:443, or to none")

    package let faultReset = ServiceOption<Share>(
        "fault.reset", .text("percent", "a share from 0% to 100%"), default: .zero, scope: .policy,
        help: "Reset this share of new connections")

    package let faultDrop = ServiceOption<Share>(
        "fault.drop", .text("percent", "a share from 0% to 100%"), default: .zero, scope: .policy,
        help: "Leave this share of new connections without an answer")

    package let faultFor = ServiceOption<Duration>(
        "fault.for", .duration(.seconds(1) ... .seconds(7 * 24 * 3600)), default: .seconds(600), scope: .policy,
        help: "How long injected resets and drops last")

    package let autoscaleMin = ServiceOption<UInt64>(
        "autoscale.min", .number(1...30_000), default: 1, scope: .policy, help: "Fewest replicas when autoscaling")

    package let autoscaleMax = ServiceOption<UInt64?>(
        "autoscale.max", .optional(.number(1...30_000)), default: nil, scope: .policy,
        help: "Scale the service automatically, up to this many replicas")

    package let autoscaleCPU = ServiceOption<ResourceTarget?>(
        "autoscale.cpu", .optional(.cpuTarget), default: nil, scope: .policy,
        help: "Mean CPU usage of a task to aim for, such as 70% of its reservation")

    package let autoscaleMemory = ServiceOption<ResourceTarget?>(
        "autoscale.memory", .optional(.memoryTarget), default: nil, scope: .policy,
        help: "Mean memory usage of a task to aim for, such as 80% of its reservation")

    package let autoscaleConnections = ServiceOption<Double?>(
        "autoscale.connections", .optional(.positiveNumber), default: nil, scope: .policy,
        help: "Mean number of open inbound TCP connections of a task to aim for")

    package let autoscaleQuery = ServiceOption<String?>(
        "autoscale.query", .optional(.prometheusQuery), default: nil, scope: .policy,
        help: "Prometheus query for the load of the whole service, such as the length of its queue")

    package let autoscaleQueryTarget = ServiceOption<Double?>(
        "autoscale.query-target", .optional(.positiveNumber), default: nil, scope: .policy,
        help: "How much of the query's result one task should handle")

    package let autoscaleInterval = ServiceOption<Duration>(
        "autoscale.interval", .duration(.seconds(1) ... .seconds(3600)), default: .seconds(15), scope: .policy,
        help: "Time between the autoscaler's evaluations")

    package let autoscaleTolerance = ServiceOption<Share>(
        "autoscale.tolerance", .text("percent", "a share from 0% to 100%"), default: Share(hundredths: 1000),
        scope: .policy, help: "Do not scale while a metric is this close to its target")

    package let autoscaleUpWindow = ServiceOption<Duration>(
        "autoscale.up-window", .duration(.zero ... .seconds(24 * 3600)), default: .zero, scope: .policy,
        help: "Scale up only after the load has been high for this long")

    package let autoscaleDownWindow = ServiceOption<Duration>(
        "autoscale.down-window", .duration(.zero ... .seconds(24 * 3600)), default: .seconds(300), scope: .policy,
        help: "Scale down only after the load has been low for this long")

    package let autoscaleUpStep = ServiceOption<UInt64?>(
        "autoscale.up-step", .optional(.number(1...30_000)), default: nil, scope: .policy,
        help: "Most replicas to add in one interval (default: 4 or the present count, whichever is more)")

    package let autoscaleDownStep = ServiceOption<UInt64?>(
        "autoscale.down-step", .optional(.number(1...30_000)), default: nil, scope: .policy,
        help: "Most replicas to remove in one interval (default: no limit)")

    package let externalAddresses = ServiceOption<[IPv4Address]>(
        "external.addresses", .list("IPv4 addresses", maximum: 64), default: [], scope: .policy,
        help: "Run no tasks, and use these addresses outside the swarm as the endpoints")

    package let export = ServiceOption<[String]>(
        "export", .peerNames(maximum: 64, allowsAll: true), default: [], scope: .policy,
        help: "Peered swarms that may reach the service, or * for all of them")

    package let failover = ServiceOption<[String]>(
        "failover", .peerNames(maximum: 4, allowsAll: false), default: [], scope: .policy,
        help: "Without a ready task, send connections to the service of the same name in these peers, in order")

    package let peerShare = ServiceOption<[PeerShare]>(
        "peer.share", .list("items such as west:20%", maximum: 4), default: [], scope: .policy,
        help: "Send these shares of new connections to the service of the same name in peers, such as west:20%")

    package let apiScrapePort = ServiceOption<UInt64?>(
        "api.scrape-port", .optional(.number(1...65_535)), default: nil, scope: .version, replacesTasks: true,
        help: "Serve other tasks' metrics to a Prometheus on this port of the task's loopback")

    package let apiRole = ServiceOption<Role?>(
        "api.role", .optional(.choice()), default: nil, scope: .protection,
        replacesTasks: true,
        help: "Role of the tasks on a mounted API socket: viewer, deployer, operator, admin or alerter (default admin)")

    package let apiStacks = ServiceOption<[String]>(
        "api.stacks", .stackNames, default: [], scope: .protection,
        replacesTasks: true, help: "Limit the role on a mounted API socket to these stacks")

    package let placementStrategy = ServiceOption<PlacementStrategy>(
        "placement.strategy", .choice(), default: .spread, scope: .policy,
        help: "Spread the tasks over the nodes, or fill one node after another: spread or binpack")

    package let placementWith = ServiceOption<[PlacementTarget]>(
        "placement.with", .placementTargets, default: [], scope: .policy,
        help: "Place tasks only on nodes that have a task of each of these services")

    package let placementAvoid = ServiceOption<[PlacementTarget]>(
        "placement.avoid", .placementTargets, default: [],
        scope: .protection,
        help: "Never place tasks on one node with tasks of these services")

    package let placementSticky = ServiceOption(
        "placement.sticky", .bool, default: false,
        scope: .protection,
        help: "Keep each slot on the node that holds its local volumes, and wait if that node is unavailable")

    package let placementPriority = ServiceOption<Int>(
        "placement.priority", .number(TaskPriority.range), default: 0, scope: .policy,
        help: "Waiting tasks with a higher priority get room first; below 0, they can be preempted")

    package let rebalance = ServiceOption(
        "rebalance", .bool, default: false, scope: .policy, help: "Move running tasks to nodes that join or return")

    package let cronSchedule = ServiceOption<String?>(
        "cron.schedule", .optional(.line("schedule", "five cron fields, @daily or @every 5m", maximumBytes: 512)),
        default: nil, scope: .protection, help: "Run the job on this schedule: five cron fields, @daily or @every 5m")

    package let cronTimezone = ServiceOption<String>(
        "cron.timezone", .line("zone", "a time zone such as Europe/Berlin", maximumBytes: 64), default: "UTC",
        scope: .protection, help: "Time zone of the schedule, such as Europe/Berlin")

    package let cronAfter = ServiceOption<[JobParent]>(
        "cron.after", .list("jobs, each NAME or STACK/NAME", maximum: 32), default: [], scope: .protection,
        help: "Run the job when all of these jobs have succeeded for the same scheduled time")

    package let cronAlerts = ServiceOption(
        "cron.alerts", .bool, default: false, scope: .protection,
        help: "Run the job once for each firing alert that Alertmanager sends to it")

    package let cronOverlap = ServiceOption<OverlapPolicy>(
        "cron.overlap", .choice(), default: .forbid, scope: .protection,
        help: "If an earlier run is still active: forbid, allow or replace")

    package let cronDeadline = ServiceOption(
        "cron.deadline", .durationOrOff(maximum: .seconds(366 * 24 * 3600)), default: nil, scope: .protection,
        help: "Do not start a run later than this after its scheduled time")

    package let cronTimeout = ServiceOption(
        "cron.timeout", .durationOrOff(maximum: .seconds(366 * 24 * 3600)), default: nil, scope: .protection,
        help: "Stop and fail a run that takes longer than this")

    package let cronHistory = ServiceOption<Int>(
        "cron.history", .number(1...100), default: 10, scope: .protection,
        help: "Number of finished runs to keep, with their logs")

    package let cronSuspend = ServiceOption(
        "cron.suspend", .bool, default: false, scope: .protection, help: "Start runs only on request")

    package let runOf = ServiceOption<String?>(
        "run.of", .optional(.line("service", "the name of a service", maximumBytes: 63)), default: nil, scope: .version,
        replacesTasks: true, help: "Set by `service run`: the job is a one-off command of this service")

    package let restartMaxDelay = ServiceOption(
        "restart.max-delay", .durationOrOff(maximum: .seconds(24 * 3600)), default: nil, scope: .policy,
        help: "Double the restart delay after each short run, up to this limit")

    package let rescheduleAfter = ServiceOption<Duration?>(
        "reschedule.after", .optional(.duration(.zero ... .seconds(24 * 3600))), default: nil,
        scope: .protection,
        help: "How long a node may be silent before its tasks are replaced (default: three heartbeats, 15s)")

    package let disruptionMax = ServiceOption<UInt64?>(
        "disruption.max", .optional(.number(1...30_000)), default: nil,
        scope: .protection,
        help: "A planned stop waits while this many of the service's tasks are out, for any reason")

    package let fenceAfter = ServiceOption(
        "fence.after", .durationOrOff(maximum: .seconds(3600)), default: nil,
        scope: .protection, replacesTasks: true,
        help: "Kill a task whose node has not reached the leader for this long, and start its successor only then")

    package let volumeOnLoss = ServiceOption<VolumeLossPolicy?>(
        "volume.on-loss", .optional(.choice()), default: nil,
        scope: .protection,
        help: "If the node with a task's volume is lost: wait, start-empty or restore (default: the swarm's setting)")

    package let volumeSingleWriter = ServiceOption(
        "volume.single-writer", .bool, default: false, scope: .protection,
        help: "Let no second task write to a volume while one of the service's tasks does")

    package let volumePerNode = ServiceOption(
        "volume.per-node", .bool, default: false, scope: .policy,
        help: "Spread the replicas over the nodes, each of which has its own copy of the service's named volumes")

    package let volumeWaitFor = ServiceOption<[String]>(
        "volume.wait-for", .list("names of services", maximum: OldServiceWait.maximumCount), default: [],
        scope: .protection,
        help: "Start no task while one of these older services of the stack exists and mounts the same storage")

    package let volumeMaxAge = ServiceOption<Duration?>(
        "volume.max-age", .optional(.duration(.seconds(1) ... .seconds(366 * 24 * 3600))), default: nil,
        scope: .protection,
        help: "With volume.on-loss=restore, wait if the newest backup is older")

    package let backupTarget = ServiceOption<String?>(
        "backup.target", .optional(.line("name", "the name of a backup target", maximumBytes: 64)), default: nil,
        scope: .protection, help: "Back up the service's volumes to this target")

    package let backupSchedule = ServiceOption<String?>(
        "backup.schedule", .optional(.line("schedule", "five cron fields, @daily or @every 6h", maximumBytes: 512)),
        default: nil, scope: .protection,
        help: "Back up on this schedule, in UTC: five cron fields, @daily or @every 6h")

    package let backupKeep = ServiceOption<BackupRetention?>(
        "backup.keep", .optional(.text("list", "counts of 1 to 10000 with the units h, d, w, m, y or none, as 7d,4w")),
        default: nil, scope: .protection,
        help: "Snapshots to keep, such as 7d,4w for seven daily and four weekly ones, or 10 (default: all)")

    package let backupMode = ServiceOption<BackupMode?>(
        "backup.mode", .optional(.choice()), default: nil, scope: .protection,
        help: "How a backup becomes consistent: pause, stop or command (default pause; command if one is set)")

    package let backupCommand = ServiceOption<String?>(
        "backup.command", .optional(.command), default: nil, scope: .protection,
        help: "Command to run in the task, whose output is the backup, such as pg_dumpall")

    package let backupMaxPause = ServiceOption<Duration>(
        "backup.max-pause", .duration(.seconds(1) ... .seconds(3600)), default: .seconds(60), scope: .protection,
        help: "A backup fails instead of pausing the tasks for longer than this")

    package let backupStaging = ServiceOption(
        "backup.staging", .bool, default: true, scope: .protection,
        help: "Upload from a copy on the node; without one, the tasks wait while restic reads the volume")

    package let backupVerify = ServiceOption<String?>(
        "backup.verify", .optional(.line("schedule", "five cron fields, @daily or @every 6h", maximumBytes: 512)),
        default: nil, scope: .protection,
        help: "On this schedule, in UTC, restore the latest backup to a scratch volume and start the image on it")

    package let backupVerifyCommand = ServiceOption<String?>(
        "backup.verify-command", .optional(.command), default: nil, scope: .protection,
        help: "Command that must pass on the restored data, in place of the health check")

    package let backupVerifyTimeout = ServiceOption<Duration>(
        "backup.verify-timeout", .duration(VolumeVerification.timeouts), default: .seconds(300), scope: .protection,
        help: "How long the restored data has to pass its check")

    package let persistFile = ServiceOption<String?>(
        "persist.file", .optional(.filePath), default: nil,
        scope: .protection,
        replacesTasks: true,
        help: "Keep this small file of the task in the swarm, and restore it for the next task on any node")

    package let containerPrivileged = ServiceOption(
        "container.privileged", .bool, default: false, scope: .version, replacesTasks: true,
        help: "Give the containers all capabilities and all devices of their node")

    package let containerDevices = ServiceOption(
        "container.devices", .devices, default: [], scope: .version, replacesTasks: true,
        help: "Add devices of the node to the containers")

    package let containerRuntime = ServiceOption<String?>(
        "container.runtime", .optional(.runtimeName), default: nil, scope: .version, replacesTasks: true,
        help: "Run the containers with this runtime, on the nodes that have it")

    package let containerCDIDevices = ServiceOption(
        "container.cdi-devices", .deviceClaims, default: [], scope: .version, replacesTasks: true,
        help: "Reserve CDI devices for each task, such as gpu:2, gpu=all or vendor.com/class=name")

    package let containerSecretEnv = ServiceOption<[SecretVariable]>(
        "container.secret-env", .list("items such as DB_PASSWORD=db_password", maximum: 256), default: [],
        scope: .version, replacesTasks: true,
        help: "Set variables from the service's secret files, such as DB_PASSWORD=db_password")

    package let containerIdentity = ServiceOption(
        "container.identity", .bool, default: false, scope: .version, replacesTasks: true,
        help: "Mount the service's SPIFFE certificate, key and roots at /run/identity, and renew them")

    package let identityAudience = ServiceOption<String?>(
        "identity.audience", .optional(.line("audience", "a name such as vault", maximumBytes: 255)), default: nil,
        scope: .version, replacesTasks: true,
        help: "Also mount a signed token for this audience, as /run/identity/token")

    package let identityShortName = ServiceOption(
        "identity.short-name", .bool, default: true, scope: .policy,
        help: "Put the service's name into its certificates also without the stack's prefix")

    package let sidecarOf = ServiceOption<String?>(
        "sidecar.of", .optional(.line("service", "the name of a service", maximumBytes: 63)), default: nil,
        scope: .version, help: "Run one task in the network namespace of each task of this service")

    package let sidecarOrder = ServiceOption<SidecarOrder>(
        "sidecar.order", .choice(), default: .after, scope: .version, replacesTasks: true,
        help: "Whether the sidecar starts first and stops last, or starts after its partner and stops before it")

    package let sidecarIndependent = ServiceOption<Bool>(
        "sidecar.independent", .bool, default: false, scope: .version, replacesTasks: true,
        help: "The partner starts and serves without this sidecar, which shares the partner's /etc/resolv.conf")

    package let containerShmSize = ServiceOption(
        "container.shm-size", .bytes, default: 64 << 20, scope: .version, replacesTasks: true, help: "Size of /dev/shm")
}

extension ServiceOptionTable {
    package static let prefix = "com.swarmd."

    static let shared = ServiceOptionTable()

    /// The rows in the order of their declaration.
    package static let rows = Mirror(reflecting: shared).children.compactMap {
        ($0.value as? any OptionDeclaration)?.row
    }

    package static func row(label: String) -> OptionRow? { rowsByLabel[label] }

    private static let rowsByLabel = Dictionary(rows.map { ($0.label, $0) }) { first, _ in first }
}
