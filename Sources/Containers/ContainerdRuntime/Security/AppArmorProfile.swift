import SwarmModel

/// Chooses a container's AppArmor profile, and defines the default one.
enum AppArmorProfile {
    /// Not `docker-default`: a dockerd on the same host replaces that profile whenever it starts.
    static let defaultName = "swarmd-default"
    static let unconfined = "unconfined"
    /// The default profile, alone or in a stack, whose names are sorted. With AppArmor 4, crun adds its own profile
    /// under `no-new-privileges`, and Ubuntu's newer kernels may add `unconfined`.
    private static let peers: String = "{,**//&}\(defaultName){,//&**}"

    /// The profile for a container on a host that has AppArmor.
    static func name(for requested: SecurityProfile?, isPrivileged: Bool) -> String {
        if requested?.mode == "disabled" || requested?.mode == unconfined { return unconfined }
        if requested?.mode == "custom", let name = requested?.profile, !name.isEmpty { return name }
        return isPrivileged ? unconfined : defaultName
    }

    /// The source of the default profile. It forbids what Docker's default profile forbids.
    ///
    /// `pinsABI` must be true if the host has `abi/3.0`: newer parsers otherwise read `network` as excluding Unix
    /// sockets.
    static func defaultSource(pinsABI: Bool) -> String {
        """
        \(pinsABI ? "abi <abi/3.0>," : "")
        profile \(defaultName) flags=(attach_disconnected, mediate_deleted) {
          # Namespaces, capabilities and seccomp do most of the confining, so start from everything.
          capability,
          file,
          network,
          unix,
          umount,

          # A container may signal and trace containers only. A sender needs permission in its own profile.
          signal (receive),
          signal (send) set=(exists),
          signal (send) peer="\(peers)",
          ptrace (readby, tracedby),
          ptrace (read, trace) peer="\(peers)",

          deny mount,
          # seccomp cannot see the address family when a 32-bit program uses socketcall(2).
          deny network alg,

          # In /proc, only the directories of processes and /proc/sys/kernel/shm* are writable.
          deny /proc/* w,
          deny /proc/{[^0-9s/]*,s[^y/]*,sysvipc}/** w,
          deny /proc/sys/[^k]** w,
          deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** w,
          deny /proc/{kcore,sysrq-trigger} rwklx,

          # In /sys, only /sys/fs/cgroup is writable.
          deny /sys/{[^f],f[^s],fs/[^c],fs/c[^g],fs/cg[^r]}*/** wklx,
          deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
        }

        """
    }
}
