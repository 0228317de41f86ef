import SwarmModel

/// The values that the simulator draws for one row of the option table.
///
/// In a value, `VERSION` stands for the version of the service's image, and `OTHER` for another service.
package struct OptionGenerator: Sendable {
    package let values: [String]
    /// The rows without which this one is refused or has no effect, as `KEY` or `KEY=VALUE`.
    package let needs: [String]

    private init(_ values: String..., needs: [String] = []) { (self.values, self.needs) = (values, needs) }

    private static let scaler: [String] = ["autoscale.max", "autoscale.connections"]
    private static let backups: [String] = ["backup.target", "backup.schedule"]
    private static let schedule: [String] = ["cron.schedule"]

    /// By the row's key. Times are short, so that they run out within a simulation.
    package static let all: [String: OptionGenerator] = [
        "drain.timeout": .init("0s", "2s"),
        "drain.min": .init("0s", "1s"),
        "drain.pre-stop": .init("stop VERSION"),
        "ready.http": .init("80/VERSION"),
        "ready.tcp": .init("80"),
        "ready.cmd": .init("check VERSION"),
        "ready.interval": .init("200ms", needs: ["ready.http"]),
        "ready.timeout": .init("500ms", needs: ["ready.http"]),
        "ready.failures": .init("1", "3", needs: ["ready.http"]),
        "ready.ignore-ports": .init("80"),
        "health.http": .init("80/health"),
        "health.tcp": .init("80"),
        "primary.http": .init("80/primary"),
        "primary.cmd": .init("is-primary"),
        "primary.interval": .init("200ms", needs: ["primary.http"]),
        "primary.hand-over": .init("switch", needs: ["primary.http"]),
        "disruption.max": .init("1", "1", "2"),
        "volume.single-writer": .init("true"),
        "volume.per-node": .init("true"),
        "volume.wait-for": .init("mix_OTHER"),
        "fence.after": .init("5s", "8s"),
        "volume.max-age": .init("1h", needs: ["volume.on-loss=restore", "fence.after"] + backups),
        "update.deadline": .init("4s", "15s"),
        "update.require-listening": .init("false"),
        "release.command": .init("migrate"),
        "canary.steps": .init("25%:500ms,50%:1s", "10%:3s", "0%:manual", "50%:manual,100%:1s"),
        "do": .init("promote", "promote-all"),
        "lb.policy": .init("source-hash", "prefer-local"),
        "lb.rate-limit": .init("100/s"),
        "publish.address": .init("10.0.0.0/8"),
        "publish.address-by-port": .init("127.0.0.1::80"),
        "publish.from": .init("192.0.2.0/24"),
        "allow.from": .init("OTHER"),
        "allow.to": .init("none", "10.1.0.0/16:5432,internet:443"),
        "fault.reset": .init("10%"),
        "fault.drop": .init("10%"),
        "fault.for": .init("2s", needs: ["fault.drop"]),
        "autoscale.min": .init("1", "2", needs: scaler),
        "autoscale.max": .init("1", "3", "4", needs: scaler),
        "autoscale.cpu": .init("0.5", "70%", needs: scaler),
        "autoscale.memory": .init("64m", needs: scaler),
        "autoscale.connections": .init("10", needs: scaler),
        "autoscale.query": .init("load", needs: scaler + ["autoscale.query-target"]),
        "autoscale.query-target": .init("10", needs: scaler + ["autoscale.query"]),
        "autoscale.interval": .init("1s", needs: scaler),
        "autoscale.tolerance": .init("0%", needs: scaler),
        "autoscale.up-window": .init("1s", needs: scaler),
        "autoscale.down-window": .init("2s", needs: scaler),
        "autoscale.up-step": .init("1", needs: scaler),
        "autoscale.down-step": .init("1", needs: scaler),
        "external.addresses": .init("192.0.2.1,192.0.2.2"),
        "export": .init("*"),
        "failover": .init("west"),
        "api.role": .init("viewer", "deployer"),
        "api.stacks": .init("mix", needs: ["api.role"]),
        "placement.strategy": .init("binpack"),
        "placement.with": .init("OTHER"),
        "placement.avoid": .init("OTHER"),
        "placement.sticky": .init("true"),
        "placement.priority": .init("-20", "-5", "0", "10"),
        "run.of": .init("OTHER"),
        "container.secret-env": .init("PASSWORD=password"),
        "rebalance": .init("true"),
        "cron.schedule": .init("@every 3s"),
        "cron.timezone": .init("UTC", needs: schedule),
        "cron.after": .init("OTHER", "later"),
        "cron.alerts": .init("true", needs: schedule),
        "cron.overlap": .init("allow", "replace", needs: schedule),
        "cron.deadline": .init("2s", needs: schedule),
        "cron.timeout": .init("4s", needs: schedule),
        "cron.history": .init("2", needs: schedule),
        "cron.suspend": .init("true", needs: schedule),
        "restart.max-delay": .init("2s"),
        "reschedule.after": .init("1s", "20s"),
        "volume.on-loss": .init("wait", "start-empty"),
        "backup.target": .init(VolumeWorkload.target, needs: backups),
        "backup.schedule": .init("@every 4s", needs: backups),
        "backup.keep": .init("2", "7d,4w", needs: backups),
        "backup.mode": .init("pause", "stop", needs: backups),
        "backup.command": .init("dump", needs: backups),
        "backup.max-pause": .init("5s", needs: backups),
        "backup.staging": .init("false", needs: backups),
        "backup.verify": .init("@every 5s", needs: backups),
        "backup.verify-command": .init("check", needs: backups),
        "backup.verify-timeout": .init("5s", needs: backups),
        "persist.file": .init("/state"),
        "container.privileged": .init("true"),
        "container.devices": .init("/dev/fuse"),
        "container.runtime": .init("runc"),
        // Its nodes have no devices.
        "container.cdi-devices": .init("gpu:0"),
        "container.shm-size": .init("128m"),
        "container.identity": .init("true"),
        "identity.audience": .init("vault", needs: ["container.identity"]),
        "identity.short-name": .init("false", needs: ["container.identity"]),
        "sidecar.of": .init("OTHER"),
        "sidecar.independent": .init("true"),
        "sidecar.order": .init("first", "after"),
        "peer.share": .init("west:20%"),
        "api.scrape-port": .init("9324", needs: ["api.role"]),
    ]

    /// The keys of each feature. A verb sets `do`, which is not stored.
    static let features: [String: [String]] = Dictionary(
        grouping: ServiceOptionTable.rows.map(\.key).filter { $0 != "do" }, by: feature)

    /// Their options are on another service, which a verb creates beside the drawn one.
    static let companions: [String] = ["run", "sidecar"]
    static let ownFeatures: [String] = features.keys.filter { !companions.contains($0) }.sorted()

    /// The first part of a key. Each option for placement or volumes is a feature of its own.
    static func feature(of key: String) -> String {
        let related: [String: String] = [
            "identity.audience": "container", "identity.short-name": "container", "peer.share": "failover",
            "volume.wait-for": "volume.single-writer", "volume.per-node": "volume.on-loss",
        ]
        if let feature = related[key] { return feature }
        return ["placement.", "volume."].contains(where: key.hasPrefix) ? key : String(key.prefix { $0 != "." })
    }
}

extension ServiceSpec {
    subscript(option key: String) -> String? {
        get { labels?[ServiceOptionTable.prefix + key] }
        set { labels?[ServiceOptionTable.prefix + key] = newValue }
    }
}
