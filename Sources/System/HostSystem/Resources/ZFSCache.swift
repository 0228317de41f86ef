/// ZFS keeps a cache of its own, the ARC. It shrinks when programs need memory, but `MemAvailable` leaves it out.
package enum ZFSCache {
    /// The bytes that it would give back, of a machine with `total` bytes. Zero without ZFS.
    package static func reclaimableBytes(of total: Int64, root: String = "") -> Int64 {
        var values: [Substring: Int64] = [:]
        for line in SystemFile.text(root + "/proc/spl/kstat/zfs/arcstats").split(separator: "\n") {
            let fields = line.split(separator: " ")
            if fields.count == 3 { values[fields[0]] = Int64(fields[2]) }
        }
        guard let size = values["size"], let floor = values["c_min"], size > floor, floor >= 0 else { return 0 }
        // An LXC container sees its own share in /proc/meminfo, but its host's cache here.
        return values["memory_all_bytes"] ?? 0 > total + total / 10 ? 0 : min(size - floor, total)
    }
}
