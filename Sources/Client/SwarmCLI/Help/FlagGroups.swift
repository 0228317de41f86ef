/// The headings of the long lists of flags, by task. The everyday ones come first.
enum FlagGroups {
    /// By the words after `swarmctl`.
    static let all: [String: [HelpGroup]] = [
        "service create": service, "service update": service, "service logs": logs, "stack logs": logs,
        "stack deploy": deployment, "stack plan": deployment, "container run": container, "container create": container,
        "image build": build, "swarm init": swarm, "network create": network, "edge enable": edge, "policy set": policy,
    ]

    private static let common: String = "Common options"

    /// The flag of a service option begins with its key's first part, so `cron-*` takes every `cron.` row of the table.
    private static let service: [HelpGroup] = [
        HelpGroup(
            common,
            """
            name image replicas mode publish network env env-file secret config mount label with-registry-auth
            force rollback dry-run detach quiet
            """),
        HelpGroup(
            "Container",
            """
            args entrypoint workdir user group hostname init tty container-* no-resolve-image log-* sysctl isolation
            credential-spec
            """),
        HelpGroup("Health and readiness", "health-* no-healthcheck ready-*"),
        HelpGroup(
            "CPU, memory and devices",
            """
            limit-* reserve-* gpus container-cdi-devices container-devices generic-resource container-shm-size ulimit
            oom-score-adj
            """),
        HelpGroup("Placement", "constraint replicas-max-per-node placement-* rebalance"),
        HelpGroup("Updates and rollbacks", "update-* release-* canary-* do rollback-*"),
        HelpGroup("Restarts and stops", "restart-* stop-* drain-* disruption-*"),
        HelpGroup("Volumes and backups", "backup-* volume-* persist-* accept-data-loss"),
        HelpGroup("Jobs", "cron-* max-concurrent run-*"),
        HelpGroup("Autoscaling", "autoscale-*"),
        HelpGroup("Load balancing and DNS", "endpoint-mode lb-* publish-* external-* dns-* host"),
        HelpGroup(
            "Security",
            "allow-* read-only cap-* container-privileged container-secret-env api-* container-identity identity-*"),
        HelpGroup("Fail-over", "reschedule-* primary-* fence-*"),
        HelpGroup("Sidecars", "sidecar-*"),
        HelpGroup("Peered swarms", "export failover peer-*"),
        HelpGroup("Fault injection", "fault-*"),
    ]

    private static let logs: [HelpGroup] = [
        HelpGroup("Choose lines", "follow tail since until grep ignore-case removed"),
        HelpGroup("Output", "timestamps details raw no-resolve no-task-ids no-trunc"),
    ]

    private static let deployment: [HelpGroup] = [
        HelpGroup(common, "compose-file wait build with-registry-auth prune"),
        HelpGroup("Check first", "dry-run show-values safe accept-data-loss"),
        HelpGroup("Files and images", "env-file profile resolve-image allow-outside apply-all-keys strict"),
        HelpGroup("Waiting and output", "timeout detach quiet format"),
    ]

    private static let container: [HelpGroup] = [
        HelpGroup(common, "name detach interactive tty rm publish network env env-file volume restart"),
        HelpGroup("Process", "entrypoint workdir user group init stop-*"),
        HelpGroup("Image", "pull platform quiet"),
        HelpGroup("Storage", "mount tmpfs volumes-from volume-driver storage-opt"),
        HelpGroup(
            "Networking",
            "network-alias publish-all expose hostname domainname add-host dns-* ip ip6 mac-address link-*"),
        HelpGroup("Health", "health-* no-healthcheck"),
        HelpGroup(
            "CPU, memory and devices",
            "cpus memory-* cpu-* cpuset-* oom-* pids-limit shm-size ulimit blkio-weight gpus device-*"),
        HelpGroup(
            "Security and isolation",
            "read-only cap-* privileged security-opt runtime sysctl pid ipc uts userns cgroupns cgroup-parent"),
        HelpGroup("Logs, streams and labels", "log-* attach detach-keys sig-proxy label-* annotation cidfile"),
    ]

    private static let build: [HelpGroup] = [
        HelpGroup(common, "tag file build-arg target quiet"),
        HelpGroup("Cache", "no-cache pull stack"),
        HelpGroup("RUN steps", "secret network add-host memory"),
        HelpGroup("Image", "label builder-image"),
    ]

    private static let swarm: [HelpGroup] = [
        HelpGroup(common, "advertise-addr availability"),
        HelpGroup("Networking", "listen-addr data-* default-*"),
        HelpGroup("Security", "autolock cert-expiry external-ca"),
        HelpGroup("Failures and recovery", "volume-on-loss dispatcher-heartbeat force-new-cluster"),
        HelpGroup("History", "task-history-limit snapshot-interval max-snapshots"),
    ]

    private static let network: [HelpGroup] = [
        HelpGroup(common, "driver attachable internal opt label"),
        HelpGroup("Addresses", "subnet gateway ip-range aux-address ipv4 ipv6 ipam-*"),
        HelpGroup("Special networks", "ingress scope config-*"),
    ]

    private static let edge: [HelpGroup] = [
        HelpGroup(common, "email constraint trusted-proxy plain-http metrics detach quiet"),
        HelpGroup("Certificates", "challenge acme-* dns-*"),
        HelpGroup(
            "Traefik's service",
            "image env config secret mount limit-* with-registry-auth no-resolve-image replace reset"),
    ]

    private static let policy: [HelpGroup] = [
        HelpGroup(common, "default level mode"),
        HelpGroup("Exceptions", "allow disallow share unshare"),
        HelpGroup("Quotas and priority", "cpus memory weight max-priority"),
        HelpGroup("Network traffic", "allow-from allow-to metadata"),
    ]
}
