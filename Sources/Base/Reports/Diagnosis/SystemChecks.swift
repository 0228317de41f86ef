import SwarmCore

/// The checks of the daemon, the kernel, the container runtime, the clock and the disks.
struct SystemChecks {
    /// Enough for 500 tasks, 10,000 published ports and 4,000 API clients together.
    static let recommendedDescriptors = 20_000
    static let minimumDescriptors = 4096
    static let maximumClockLag: Duration = .seconds(60)

    let host: HostFacts
    let daemon: DaemonState

    var findings: [Finding] {
        daemonFindings + kernel + modules + [cgroups, runtime, descriptors, clock] + disks
    }

    private var daemonFindings: [Finding] {
        if let error = daemon.connectionError {
            let stopped = Finding.problem(
                .daemon, "\(error); the other checks describe the machine that swarmctl runs on",
                remedy: "run `systemctl start swarmd`. If it fails, `journalctl -u swarmd` shows the cause")
            let partial = Finding.note(
                .daemon, "only root can read the firewall rules and the owners of ports",
                remedy: "run `sudo swarmctl doctor`")
            return host.isRoot ? [stopped] : [stopped, partial]
        }
        if daemon.isLocked {
            return [.problem(.daemon, "this manager is locked", remedy: "run `swarmctl swarm unlock`")]
        }
        if let error = daemon.swarmError {
            return [.problem(.daemon, error, remedy: "see `swarmctl info` and `journalctl -u swarmd`")]
        }
        return [.ok(.daemon, daemon.isInSwarm ? "running, in a swarm" : "running, not in a swarm")]
    }

    private var kernel: [Finding] {
        var findings: [Finding] = []
        let version = host.kernelRelease.split { !$0.isNumber }.prefix(2).compactMap { Int($0) }
        if version.lexicographicallyPrecedes([5, 10]) {
            findings.append(
                .problem(
                    .kernel, "Linux \(host.kernelRelease) is too old", remedy: "install Linux 5.10 or newer and reboot")
            )
        }
        if let (count, limit) = host.trackedConnections, limit > 0, count >= limit - limit / 10 {
            findings.append(
                .problem(
                    .kernel,
                    "the connection tracking table has \(count) of \(limit) entries; when it is full, new "
                        + "connections are dropped",
                    remedy: "run `sysctl -w net.netfilter.nf_conntrack_max=\(limit * 4)` and add the setting to "
                        + "/etc/sysctl.d"))
        }
        if host.isOutOfInotifyInstances {
            findings.append(
                .problem(
                    .kernel, "all inotify instances are taken, so programs in containers cannot watch files",
                    remedy: "double `fs.inotify.max_user_instances` with sysctl, and add the setting to /etc/sysctl.d"))
        }
        return findings.isEmpty ? [.ok(.kernel, "Linux \(host.kernelRelease)")] : findings
    }

    private var modules: [Finding] {
        func names(_ state: HostFacts.ModuleState) -> String? {
            let names = HostFacts.requiredModules.filter { host.modules[$0] == state }
            return names.isEmpty ? nil : names.joined(separator: " ")
        }
        var findings: [Finding] = []
        if let missing = names(.missing) {
            let remedy =
                host.hasModprobe
                ? "install the modules of Linux \(host.kernelRelease), or reboot if the kernel was upgraded; then run "
                : "install the package kmod, then run "
            findings.append(
                .problem(.modules, "cannot be loaded: \(missing)", remedy: remedy + "`modprobe -a \(missing)`"))
        }
        if let disabled = names(.disabled) {
            findings.append(
                .problem(
                    .modules, "disabled in the modprobe configuration: \(disabled)",
                    remedy: "remove their `install` lines from the files in /etc/modprobe.d"))
        }
        if let unknown = names(.unknown) {
            findings.append(
                .note(
                    .modules, "there is no module directory or kernel configuration to look for: \(unknown)",
                    remedy: "if this machine is a container, run `modprobe -a \(unknown)` on its host"))
        }
        return findings.isEmpty ? [.ok(.modules, "all are loaded, built in or loadable")] : findings
    }

    private var cgroups: Finding {
        guard let controllers = host.cgroupControllers else {
            return .problem(
                .cgroups, "no cgroup file system is mounted, so containers cannot start",
                remedy: "run `mount -t cgroup2 none /sys/fs/cgroup`")
        }
        let missing = ["cpu", "memory", "pids"].filter { !controllers.contains($0) }
        guard !missing.isEmpty else { return .ok(.cgroups, "the cpu, memory and pids controllers are available") }
        let options = missing.map { "cgroup_enable=" + $0 }.joined(separator: " ")
        let remedy =
            host.isInUserNamespace
            ? "have the host of this container pass those controllers to it"
            : "add `\(options)` to the kernel command line (/boot/firmware/cmdline.txt on a Raspberry Pi) and reboot"
        return .note(
            .cgroups,
            "containers run without their limits for these missing controllers: \(missing.joined(separator: ", "))",
            remedy: remedy)
    }

    private var runtime: Finding {
        if daemon.startsContainerd, !host.missingPrograms.isEmpty {
            return .problem(
                .runtime, "not installed: \(host.missingPrograms.joined(separator: ", "))",
                remedy: "run `apt-get install containerd runc`, or install Docker's package containerd.io")
        }
        if let error = daemon.runtimeError {
            let remedy =
                daemon.startsContainerd
                ? "see containerd/containerd.log in swarmd's data directory"
                : "start the containerd that swarmd was given with --containerd"
            return .problem(.runtime, "containerd does not answer: \(error)", remedy: remedy)
        }
        return .ok(.runtime, daemon.isRunning ? "containerd answers" : "no program is missing")
    }

    private var descriptors: Finding {
        let (open, limit) = (host.openDescriptors, host.descriptorLimit)
        let remedy = "start swarmd with `LimitNOFILE=1048576` (systemd) or after `ulimit -n 1048576`"
        // Without a daemon the limit is that of the user's shell, which a service does not inherit.
        if daemon.isRunning, limit < Self.minimumDescriptors || open >= limit - limit / 10 {
            return .problem(.descriptors, "swarmd has \(open) open files and a limit of only \(limit)", remedy: remedy)
        }
        guard limit >= Self.recommendedDescriptors else {
            return .note(
                .descriptors, "the limit is \(limit) open files; a full node needs \(Self.recommendedDescriptors)",
                remedy: remedy)
        }
        return .ok(.descriptors, daemon.isRunning ? "\(open) of \(limit) are open" : "the limit is \(limit)")
    }

    private var clock: Finding {
        let remedy = "run `timedatectl set-ntp true`, or install chrony, on every node"
        if let change = daemon.latestChange, change - host.now > Self.maximumClockLag {
            let lag = (change - host.now).components.seconds
            return .problem(
                .clock, "the clock is at least \(lag) s behind the time of the swarm's latest change", remedy: remedy)
        }
        if let date = host.programDate, date - host.now > .seconds(24 * 3600) {
            return .problem(
                .clock,
                "the clock shows \(host.now), which is before this program was built, so other nodes' "
                    + "certificates are not valid yet", remedy: remedy)
        }
        guard host.isClockSynchronized else {
            return .note(
                .clock, "the clock is not synchronized; certificates and logs need the same time on all nodes",
                remedy: remedy)
        }
        return .ok(.clock, "synchronized")
    }

    private var disks: [Finding] {
        var findings: [Finding] = []
        if let error = daemon.diskError {
            findings.append(
                .problem(.disk, "the Raft log cannot be written: \(error)", remedy: "free space or repair the disk"))
        }
        if let error = daemon.backupError {
            findings.append(
                .problem(
                    .disk, "the latest scheduled backup failed: \(error)",
                    remedy: "check swarmd's --backup-dir and --backup-passphrase-file; the backup is retried"))
        }
        if let disk = host.dataDisk { findings.append(dataFinding(disk)) }
        if let disk = host.runDisk, disk.isReadOnly || disk.freeBytes < 4 << 20 {
            findings.append(
                .problem(
                    .disk, "\(disk.path) is full or read-only, so containers cannot start",
                    remedy: "free space on its file system, or move it with swarmd's --run-dir"))
        }
        return findings
    }

    private func dataFinding(_ disk: HostFacts.Disk) -> Finding {
        let move = "move the directory with swarmd's --data-dir"
        let free = "run `swarmctl system prune`, enlarge the file system, or " + move
        let space = "\(disk.path) has \(Self.size(disk.freeBytes)) free of \(Self.size(disk.totalBytes))"
        if disk.isReadOnly {
            return .problem(.disk, "\(disk.path) is read-only", remedy: "remount it writable, or " + move)
        }
        if disk.freeBytes < 256 << 20 { return .problem(.disk, space, remedy: free) }
        if let inodes = disk.freeInodes, inodes < 1000 {
            return .problem(.disk, "\(disk.path) has only \(inodes) free inodes", remedy: free)
        }
        let isLow = disk.freeBytes < 2 << 30 || disk.freeBytes < disk.totalBytes / 20
        return isLow ? .note(.disk, space, remedy: free) : .ok(.disk, space)
    }

    private static func size(_ bytes: UInt64) -> String {
        bytes < 10 << 30 ? "\(bytes >> 20) MiB" : "\(bytes >> 30) GiB"
    }
}
