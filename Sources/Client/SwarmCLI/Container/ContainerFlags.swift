import APITypes
import SwarmCore

/// The flags of `run` and `create`, with Docker's names and words. Only those are here that swarmd heeds, or refuses.
package enum ContainerFlags {
    package static let all: [Flag] = [
        process, health, networks, storage, changeable, limits, machine, image,
    ].flatMap { $0 }

    private static let process: [Flag] = [
        Flag(
            "annotation", .list("map"),
            "Add an annotation to the container (passed through to the OCI runtime)", default: "map[]"),
        Flag("attach", short: "a", .list(check: ContainerOption.stream), "Attach to STDIN, STDOUT or STDERR")
            .offering(.words(["stdin", "stdout", "stderr"])),
        Flag("cidfile", .string, "Write the container ID to the file").offering(.files),
        Flag("domainname", .string, "Container NIS domain name"),
        Flag("entrypoint", .string, "Overwrite the default ENTRYPOINT of the image"),
        Flag("env", short: "e", ServiceFlags.environment, "Set environment variables"),
        Flag("env-file", .list(), "Read in a file of environment variables").offering(.files),
        Flag("group-add", .list(), "Add additional groups to join"),
        Flag("hostname", short: "h", .string, "Container host name"),
        Flag("init", .bool, "Run an init inside the container that forwards signals and reaps processes"),
        Flag("interactive", short: "i", .bool, "Keep STDIN open even if not attached"),
        Flag("label", short: "l", ServiceFlags.labels, "Set meta data on a container"),
        Flag("label-file", .list(), "Read in a line delimited file of labels").offering(.files),
        Flag("name", .string, "Assign a name to the container"),
        Flag("restart", .string, "Restart policy to apply when a container exits", default: "\"no\"")
            .offering(.words(ContainerBody.RestartRule.names)),
        Flag(
            "rm", .bool,
            "Automatically remove the container and its associated anonymous volumes when it exits"),
        Flag("stop-signal", .string, "Signal to stop the container"),
        Flag("stop-timeout", .int, "Timeout (in seconds) to stop a container"),
        Flag("tty", short: "t", .bool, "Allocate a pseudo-TTY"),
        Flag("user", short: "u", .string, "Username or UID (format: <name|uid>[:<group|gid>])"),
        Flag("workdir", short: "w", .string, "Working directory inside the container"),
    ]

    private static let health: [Flag] = [
        Flag("health-cmd", .string, "Command to run to check health"),
        Flag(
            "health-interval", .duration, "Time between running the check (ms|s|m|h)", default: "0s"),
        Flag("health-retries", .int, "Consecutive failures needed to report unhealthy"),
        Flag(
            "health-start-interval", .duration,
            "Time between running the check during the start period (ms|s|m|h)", default: "0s"),
        Flag(
            "health-start-period", .duration,
            "Start period for the container to initialize before starting health-retries countdown (ms|s|m|h)",
            default: "0s"),
        Flag("health-timeout", .duration, "Maximum time to allow one check to run (ms|s|m|h)", default: "0s"),
        Flag("no-healthcheck", .bool, "Disable any container-specified HEALTHCHECK"),
    ]

    private static let networks: [Flag] = [
        Flag("add-host", ServiceFlags.hosts, "Add a custom host-to-IP mapping (host:ip)"),
        Flag("dns", ServiceFlags.addresses, "Set custom DNS servers"),
        Flag("dns-opt", .list(), "Set DNS options", hidden: true),
        Flag("dns-option", .list(), "Set DNS options"),
        Flag("dns-search", .list(check: OptionCheck.domain), "Set custom DNS search domains"),
        Flag("expose", .list(), "Expose a port or a range of ports"),
        Flag("ip", .string, "IPv4 address (e.g., 172.30.100.104)"),
        Flag("ip6", .string, "IPv6 address (e.g., 2001:db8::33)"),
        Flag("link", .list(check: ContainerOption.link), "Add link to another container")
            .offering(.names(.container)),
        Flag("link-local-ip", .list(), "Container IPv4/IPv6 link-local addresses"),
        Flag("mac-address", .string, "Container MAC address (e.g., 92:d0:c6:0a:29:33)"),
        Flag("net", ServiceFlags.networks, "Connect a container to a network", hidden: true),
        Flag("net-alias", .list(), "Add network-scoped alias for the container", hidden: true),
        Flag("network", ServiceFlags.networks, "Connect a container to a network"),
        Flag("network-alias", .list(), "Add network-scoped alias for the container"),
        Flag("publish", short: "p", .list(), "Publish a container's port(s) to the host"),
        Flag("publish-all", short: "P", .bool, "Publish all exposed ports to random ports"),
    ]

    private static let storage: [Flag] = [
        Flag("mount", ServiceFlags.mounts, "Attach a filesystem mount to the container"),
        Flag("read-only", .bool, "Mount the container's root filesystem as read only"),
        Flag("storage-opt", .list(), "Storage driver options for the container"),
        Flag("tmpfs", .list(), "Mount a tmpfs directory"),
        Flag("volume", short: "v", .list(), "Bind mount a volume"),
        Flag("volume-driver", .string, "Optional volume driver for the container"),
        Flag("volumes-from", .list(), "Mount volumes from the specified container(s)")
            .offering(.names(.container)),
    ]

    /// What `update` changes, too.
    static let changeable: [Flag] = [
        Flag(
            "blkio-weight", .uint16,
            "Block IO (relative weight), between 10 and 1000, or 0 to disable (default 0)"),
        Flag("cpu-period", .int, "Limit CPU CFS (Completely Fair Scheduler) period"),
        Flag("cpu-quota", .int, "Limit CPU CFS (Completely Fair Scheduler) quota"),
        Flag("cpu-shares", short: "c", .int, "CPU shares (relative weight)"),
        Flag("cpus", .cpus, "Number of CPUs"),
        Flag("cpuset-cpus", .string, "CPUs in which to allow execution (0-3, 0,1)"),
        Flag("cpuset-mems", .string, "MEMs in which to allow execution (0-3, 0,1)"),
        Flag("memory", short: "m", .bytes, "Memory limit"),
        Flag("memory-reservation", .bytes, "Memory soft limit"),
        Flag("pids-limit", .int, "Tune container pids limit (set -1 for unlimited)"),
    ]

    private static let limits: [Flag] = [
        Flag("memory-swap", .swap, "Swap limit equal to memory plus swap: '-1' to enable unlimited swap"),
        Flag("memory-swappiness", .int, "Tune container memory swappiness (0 to 100)", default: "-1"),
        Flag("oom-kill-disable", .bool, "Disable OOM Killer"),
        Flag("oom-score-adj", .int, "Tune host's OOM preferences (-1000 to 1000)"),
        Flag("runtime", .string, "Runtime to use for this container"),
        Flag("shm-size", .bytes, "Size of /dev/shm"),
        Flag("ulimit", ServiceFlags.ulimits, "Ulimit options", default: "[]"),
    ]

    private static let machine: [Flag] = [
        Flag("cap-add", .list(), "Add Linux capabilities"),
        Flag("cap-drop", .list(), "Drop Linux capabilities"),
        Flag("cgroup-parent", .string, "Optional parent cgroup for the container"),
        Flag(
            "cgroupns", .string,
            "Cgroup namespace to use (host|private)\n"
                + "'host':    Run the container in the Docker host's cgroup namespace\n"
                + "'private': Run the container in its own private cgroup namespace\n"
                + "'':        Use the cgroup namespace as configured by the\n"
                + "           default-cgroupns-mode option on the daemon (default)"
        ).offering(.words(["host", "private"])),
        Flag("device", .list(), "Add a host device to the container"),
        Flag(
            "device-cgroup-rule", .list(check: ContainerOption.deviceRule),
            "Add a rule to the cgroup allowed devices list"),
        Flag("gpus", .list(check: GPUOption.check), "GPU devices to add to the container ('all' to pass all GPUs)"),
        Flag("ipc", .string, "IPC mode to use"),
        Flag("log-driver", .string, "Logging driver for the container"),
        Flag("log-opt", .list(), "Log driver options"),
        Flag("pid", .string, "PID namespace to use"),
        Flag("privileged", .bool, "Give extended privileges to this container"),
        Flag("security-opt", .list(), "Security Options"),
        Flag("sysctl", ServiceFlags.sysctls, "Sysctl options", default: "map[]"),
        Flag("userns", .string, "User namespace to use"),
        Flag("uts", .string, "UTS namespace to use"),
    ]

    private static let image: [Flag] = [
        Flag("platform", .string, "Set platform if server is multi-platform capable"),
        Flag(
            "pull", .string, "Pull image before running (\"always\", \"missing\", \"never\")",
            default: "\"missing\""),
        Flag("quiet", short: "q", .bool, "Suppress the pull output"),
    ]
}

extension FlagKind {
    /// Memory and swap together; -1 is as much as there is.
    static let swap = FlagKind("bytes") { text throws(SwarmError) in _ = try Size.swapBytes(text) }
}
