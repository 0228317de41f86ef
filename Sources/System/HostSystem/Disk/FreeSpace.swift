import Glibc

/// The free bytes and inodes of one file system, and the reserve that keeps the node and its tasks writing.
package struct FreeSpace: Sendable {
    /// The reserve is a twentieth of the file system, or this much if that is less.
    private static let largestReserve = TreeSize(bytes: 1 << 30, inodes: 10_000)
    /// For a file system without a size or without a number of inodes.
    private static let unlimited: Int64 = 1 << 60

    package let device: UInt64
    package let free: TreeSize
    package let used: TreeSize
    package let reserve: TreeSize
    /// With less free, the node is under pressure: a tenth of the file system, and at most five times the reserve.
    package let lowMark: TreeSize

    /// Of the path, or of its nearest parent that exists.
    package init?(at path: String) {
        var (place, file, system) = (path, stat(), statvfs())
        while unsafe stat(place + "/", &file) != 0 {
            guard let slash = place.lastIndex(of: "/") else { return nil }
            place = String(place[..<slash])
        }
        guard unsafe statvfs(place + "/", &system) == 0 else { return nil }
        device = UInt64(file.st_dev)
        free = TreeSize(
            bytes: system.f_blocks == 0
                ? Self.unlimited : min(Int64(clamping: system.f_bavail &* system.f_frsize), Self.unlimited),
            inodes: system.f_files == 0 ? Self.unlimited : min(Int64(clamping: system.f_favail), Self.unlimited))
        reserve = TreeSize(
            bytes: min(Int64(clamping: system.f_blocks &* system.f_frsize) / 20, Self.largestReserve.bytes),
            inodes: min(Int64(clamping: system.f_files) / 20, Self.largestReserve.inodes))
        used = TreeSize(
            bytes: Int64(clamping: (system.f_blocks &- system.f_bfree) &* system.f_frsize),
            inodes: Int64(clamping: system.f_files &- system.f_ffree))
        lowMark = TreeSize(
            bytes: min(Int64(clamping: system.f_blocks &* system.f_frsize) / 10, 5 * reserve.bytes),
            inodes: min(Int64(clamping: system.f_files) / 10, 5 * reserve.inodes))
    }

    package func has(_ size: TreeSize) -> Bool { free.bytes >= size.bytes && free.inodes >= size.inodes }

    /// The pressure ends a little above its start, so that it does not flap.
    package var recoveryMark: TreeSize { TreeSize(bytes: lowMark.bytes / 4 * 5, inodes: lowMark.inodes / 4 * 5) }

    /// How soon the fastest writer, at 2 GB or 100,000 files a second, could reach the reserve.
    package var timeToReserve: Duration {
        .milliseconds(max(min((free.bytes - reserve.bytes) >> 21, (free.inodes - reserve.inodes) / 100), 0))
    }

    /// Whether half of the reserve has been used.
    package var isNearlyFull: Bool { free.bytes < reserve.bytes / 2 || free.inodes < reserve.inodes / 2 }

    func fits(_ need: TreeSize, freeing freed: TreeSize = TreeSize()) -> Bool {
        (need + reserve).beyond(free + freed) == TreeSize()
    }

    /// Says why `need` does not fit beside what is `promised` to others.
    func shortage(of need: TreeSize, beside promised: TreeSize) -> String {
        let lacksBytes: Bool = (need + promised + reserve).beyond(free).bytes > 0
        func text(_ size: TreeSize) -> String { lacksBytes ? Self.text(size.bytes) : "\(size.inodes) inodes" }
        return "the copy needs \(text(need)) and must leave \(text(reserve)), but \(text(free)) are free"
            + (promised == TreeSize() ? "" : ", and other copies will take \(text(promised))")
    }

    package static func text(_ bytes: Int64) -> String { "\((bytes + 1 << 20 - 1) >> 20) MiB" }
}
