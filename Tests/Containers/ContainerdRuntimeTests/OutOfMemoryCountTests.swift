import FoundationEssentials
import Testing

@testable import ContainerdRuntime

@Suite struct OutOfMemoryCountTests {
    @Test(arguments: [
        ("/swarmd/a", "memory.events", "low 0\nmax 9\noom 3\noom_kill 2\noom_group_kill 0\n"),
        ("/memory/swarmd/a", "memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n"),
    ])
    func `both cgroup versions are read`(group: String, file: String, text: String) throws {
        let mount = "/tmp/cgroups-\(UUID())"
        try FileManager.default.createDirectory(atPath: mount + group, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: mount) }
        try Data(text.utf8).write(to: URL(filePath: "\(mount)\(group)/\(file)"))
        #expect(OutOfMemoryCount.read(group: "/swarmd/a", mount: mount) == 2)
        #expect(OutOfMemoryCount.read(group: "/swarmd/gone", mount: mount) == 0)
    }
}
