import FoundationEssentials
import HostSystem
import Testing

@Suite struct NodeMemoryTests {
    /// The machine has 16 GiB, of which the kernel calls 1 available. All figures are in GiB.
    @Test(arguments: [
        (size: 12, floor: 2, seen: 16, available: 11), (size: 1, floor: 2, seen: 16, available: 1),
        (size: 40, floor: 2, seen: 64, available: 1),
    ])
    func `the cache of ZFS is available above its floor, unless it is another machine's`(
        size: Int64, floor: Int64, seen: Int64, available: Int64
    ) throws {
        let root = "/tmp/memory-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: root) }
        try FileManager.default.createDirectory(atPath: root + "/proc/spl/kstat/zfs", withIntermediateDirectories: true)
        let statistics = """
            9 1 0x01 147 39984 1405644657 619562335795635
            name              type data
            c_min             4    \(floor << 30)
            hdr_size          4    7
            size              4    \(size << 30)
            memory_all_bytes  4    \(seen << 30)
            """
        try Data(statistics.utf8).write(to: URL(filePath: root + "/proc/spl/kstat/zfs/arcstats"))
        try Data("MemTotal: \(16 << 20) kB\nMemAvailable: \(1 << 20) kB\n".utf8)
            .write(to: URL(filePath: root + "/proc/meminfo"))
        #expect(NodeMemory(cgroupParent: "/", root: root).read()?.available == available << 30)
    }
}
