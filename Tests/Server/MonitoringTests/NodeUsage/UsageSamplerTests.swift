import Monitoring
import Ports
import SwarmCore
import Testing

@Suite struct UsageSamplerTests {
    private let host: FakeHost

    init() throws { host = try FakeHost() }

    @Test(arguments: FakeHost.Layout.allCases)
    func `every cgroup layout gives the same series`(layout: FakeHost.Layout) async throws {
        let scrape = await Scrape(host.sampler(), [try host.addContainer("c1", pid: 10, layout: layout)])
        let expected: KeyValuePairs<String, Double> = [
            "cpu_usage_seconds_total": 1.5, "cpu_user_seconds_total": 1, "cpu_system_seconds_total": 0.5,
            "spec_cpu_quota": 50000, "spec_cpu_period": 100_000, "cpu_cfs_periods_total": 10,
            "cpu_cfs_throttled_periods_total": 4, "cpu_cfs_throttled_seconds_total": 0.25, "memory_usage_bytes": 9000,
            "memory_working_set_bytes": 7000, "memory_rss": 5000, "memory_cache": 3000,
            "spec_memory_limit_bytes": 65536, "oom_events_total": 1, "threads": 6, "tasks_state": 6,
            "network_receive_bytes_total": 100, "network_transmit_bytes_total": 200,
            "network_transmit_packets_dropped_total": 4, "fs_reads_total": 1, "fs_writes_total": 2,
            "fs_reads_bytes_total": 4096, "last_seen": 2000, "start_time_seconds": 1001,
        ]
        for (name, value) in expected {
            #expect(scrape.values("container_" + name, #"id="/docker/c1""#) == [value], "\(name)")
        }
        #expect(scrape.values("container_fs_writes_bytes_total", #""t-c1",device="/dev/sda"}"#) == [8192])
    }

    @Test(arguments: FakeHost.Layout.allCases)
    func `a container without limits reports none`(layout: FakeHost.Layout) async throws {
        let container = try host.addContainer("c1", pid: 10, layout: layout, isLimited: false)
        let scrape = await Scrape(host.sampler(), [container])
        #expect(scrape.values("container_spec_memory_limit_bytes", "/docker/") == [0])
        #expect(scrape.values("container_spec_cpu_quota", "/docker/").isEmpty)
        let usage = try #require(await host.sampler([container]).sample().containers.first)
        #expect(usage.memoryLimitBytes == nil && usage.workingSetBytes == 7000)
        #expect(usage.taskID == "t-c1" && usage.serviceID == "s1")
    }

    @Test func `where the kernel counts no disk for a cgroup, its processes are added up`() async throws {
        let (sampler, container) = (host.sampler(), try host.addContainer("c1", pid: 10, layout: .hybrid))
        let group = "/sys/fs/cgroup/blkio/swarmd/c1/"
        try host.write(group + "blkio.throttle.io_serviced_recursive", "Total 0\n")
        func written(_ bytes: [Int: Int]) async throws -> [Double] {
            try host.write(group + "cgroup.procs", bytes.keys.map { "\($0)\n" }.joined())
            for (pid, count) in bytes { try host.write("/proc/\(pid)/io", "read_bytes: 1\nwrite_bytes: \(count)\n") }
            return await Scrape(sampler, [container]).values("container_fs_writes_bytes_total", "/docker/")
        }
        #expect(try await written([10: 100, 12: 50]) == [150])
        #expect(try await written([10: 100]) == [150])
        #expect(try await written([10: 110]) == [160])
    }

    @Test func `the host is the root container, without virtual interfaces and partitions`() async {
        let scrape = await Scrape(host.sampler(), [])
        #expect(scrape.values("container_cpu_usage_seconds_total", #"id="/""#) == [4])
        #expect(scrape.values("container_memory_working_set_bytes", #"id="/""#) == [716_800])
        #expect(scrape.values("container_network_receive_bytes_total", #"id="/""#) == [70])
        #expect(scrape.values("container_fs_writes_bytes_total", #"id="/""#) == [8192])
        #expect(scrape.values("node_cpu_seconds_total", #"cpu="2",mode="idle""#) == [8])
        #expect(scrape.lines.contains("node_memory_Cached_bytes 307200"))
        let usage = await host.sampler().sample().host
        #expect(usage.cpuCount == 2 && usage.memoryAvailableBytes == 614_400)
    }

    @Test func `a process that is gone, or belongs to another container, gives no series`() async throws {
        var (gone, reused) = (try host.addContainer("c1", pid: 10), try host.addContainer("c2", pid: 11))
        (gone.pid, reused.pid) = (99, 10)
        #expect(await Scrape(host.sampler(), [gone, reused]).values("container_threads", "/docker/").isEmpty)
    }

    @Test func `a container on the host's network has no traffic of its own`() async throws {
        var container = try host.addContainer("c1", pid: 10)
        container.request?.network = .host
        let scrape = await Scrape(host.sampler(), [container])
        #expect(scrape.values("container_network_receive_bytes_total", "/docker/").isEmpty)
        #expect(scrape.values("swarmd_service_connections_total", "web") == [0, 0])
    }

    @Test func `a service's traffic outlasts a task, and goes with its last container`() async throws {
        let sampler = host.sampler()
        var (first, second) = (try host.addContainer("c1", pid: 10), try host.addContainer("c2", pid: 11))
        #expect(await Scrape(sampler, [first, second]).values("swarmd_service_connections_total", "web") == [14, 6])
        (first.pid, first.state) = (nil, .exited)
        try host.setTraffic(pid: 11, bytes: 150, accepted: 8)
        let later = await Scrape(sampler, [first, second])
        #expect(later.values("swarmd_service_connections_total", #"direction="in""#) == [15])
        #expect(later.values("swarmd_service_receive_bytes_total", "web") == [250])
        #expect(later.values("swarmd_service_open_connections", "web") == [2])
        #expect(later.values("container_threads", "/docker/").count == 1)
        // A sample that misses a container must not make the next one count it again.
        _ = await Scrape(sampler, [first])
        second.name = "renamed"
        let last = await Scrape(sampler, [first, second])
        #expect(last.values("swarmd_service_transmit_bytes_total", "web") == [500])
        #expect(last.values("container_threads", #"name="renamed""#) == [6])
        #expect(await !Scrape(sampler, []).lines.contains { $0.contains("web") })
    }

    @Test func `traffic from before the daemon's start is not counted`() async throws {
        let sampler = host.sampler()
        var container = try host.addContainer("c1", pid: 10)
        container.createdAt = Timestamp(nanoseconds: 1)
        #expect(await Scrape(sampler, [container]).values("swarmd_service_receive_bytes_total", "web") == [0])
        try host.setTraffic(pid: 10, bytes: 130, accepted: 7)
        #expect(await Scrape(sampler, [container]).values("swarmd_service_receive_bytes_total", "web") == [30])
    }

    @Test func `labels that collide, are long or are many give one bounded line`() async throws {
        var container = try host.addContainer("c1", pid: 10)
        container.labels["com-docker-swarm-service-name"] = "other"
        (container.labels["a.b"], container.labels["a_b"]) = ("x\"\n\\", "second")
        container.labels["b"] = String(repeating: "€", count: 1000)
        for number in 0..<1000 { container.labels["c\(number)"] = "value" }
        let lines = await Scrape(host.sampler(), [container]).lines
        let line = try #require(lines.first { $0.hasPrefix(#"container_threads{id="/docker/"#) })
        #expect(line.contains(#"container_label_com_docker_swarm_service_name="web""#) && !line.contains("other"))
        #expect(line.contains(#"container_label_a_b="x\"\n\\""#) && !line.contains("second"))
        #expect(line.contains("container_label_b=\"\(String(repeating: "€", count: 85))\""))
        #expect(line.utf8.count < 5000)
    }
}
