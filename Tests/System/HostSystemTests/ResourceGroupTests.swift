import FoundationEssentials
import HostSystem
import Testing

@Suite struct ResourceGroupTests {
    @Test(arguments: [true, false], [true, false])
    func `both cgroup versions tell kills, their cause and the use`(isUnified: Bool, isAtLimit: Bool) throws {
        let unified = [
            "cgroup.controllers": "memory", "a/memory.current": "900",
            "a/memory.stat": "anon 1\ninactive_file 200\nactive_file 100\n",
            "a/memory.events": "low 0\nmax 9\noom \(isAtLimit ? 3 : 0)\noom_kill 2\noom_group_kill 0\n",
        ]
        let legacy = [
            "oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n", "limit_in_bytes": "1000",
            "max_usage_in_bytes": isAtLimit ? "1000" : "900", "usage_in_bytes": "900",
            "stat": "active_file 7\ntotal_inactive_file 200\ntotal_active_file 100\n",
        ]
        let mount = "/tmp/cgroups-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: mount) }
        for (name, text) in isUnified ? unified : legacy {
            let file = URL(filePath: mount + (isUnified ? "/" : "/memory/a/memory.") + name)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        let group = ResourceGroup("/a", mount: mount)
        #expect(group.memoryKills == 2 && group.hasReachedMemoryLimit == isAtLimit && group.memoryUsed == 600)
        #expect(ResourceGroup("/gone", mount: mount).memoryKills == nil)
    }
}
