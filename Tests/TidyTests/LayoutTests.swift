import Testing

/// Checks that new code goes where "Contributing" puts it.
@Suite struct LayoutTests {
    private let files = TidyTests.files(under: "Sources")

    /// The counts are those of the files of release 0.1, which stay where they are.
    @Test(arguments: [
        ("DockerAPI", 37), ("SwarmModel", 18), ("SwarmDaemon", 24), ("ContainerdRuntime", 21), ("SwarmNode", 9),
    ])
    func `a new file of a big module is in a folder`(module: String, count: Int) {
        let loose = files.count { $0.module == module && $0.path.split(separator: "/").count == 4 }
        #expect(loose == count)
    }

    @Test func `our own routes are in their home or with their feature`() {
        let homes = ["/DockerAPI/Swarmd/", "/SwarmDaemon/Features/", "/Server/Dashboard/"]
        let strays = files.filter { file in
            file.path.hasPrefix("Sources/Server/") && !homes.contains { file.path.contains($0) }
                && file.lines.contains { $0.containsBytes(of: "\"/swarmd/") && $0.containsBytes(of: "access:") }
        }.map(\.path)
        #expect(strays == [])
    }

    /// The others write states that let a task run. Use `requestStop`.
    @Test func `only one file stops tasks`() {
        let write = #/\.desiredState(, [\w.?, ]+)?\)? = /#
        let start =
            #/\.desiredState = (\.ready|\.running|max\(.*: \.running\)|(\w+ \? \.ready : )?min\(.*\.complete\))$/#
        let writers = files.filter { file in
            ["/Cluster/", "/Server/"].contains { file.path.contains($0) } && file.module != "Simulation"
                && file.lines.contains {
                    $0.containsBytes(of: ".desiredState") && $0.contains(write) && !$0.contains(start)
                }
        }.map { String($0.path.split(separator: "/").last ?? "") }
        #expect(writers == ["StopRequests.swift"])
    }

    /// `Turnstile` is a lock for each key. Anything that admits more than one needs shares: use `SharedPool`.
    @Test func `only the pool limits concurrent work`() {
        let limiter = #/(actor|class|struct) \w*Semaphore|DispatchSemaphore|Turnstile\(limit: (?!1\))/#
        let strays = files.filter { file in
            file.path.hasSuffix(".swift")
                && file.lines.contains {
                    ($0.containsBytes(of: "Semaphore") || $0.containsBytes(of: "Turnstile(")) && $0.contains(limiter)
                }
        }.map(\.path)
        #expect(strays == [])
    }

    /// They read the session or the machine itself. Extend `NodeView` instead of this list.
    @Test func `only these features use the node's driver`() {
        let users = files.filter { file in
            file.path.contains("/SwarmDaemon/Features/") && !file.path.hasSuffix("/DaemonFeature.swift")
                && file.lines.contains { $0.containsBytes(of: "NodeDriver") || $0.containsBytes(of: "node.driver") }
        }.map { String($0.path.split(separator: "/")[4]) }
        let allowed: Set<String> = [
            "Audit", "Backups", "Dashboard", "Doctor", "Encryption", "Explain", "ImagePolicy", "ImageSharing",
            "Peering", "Volumes",
            "Webhooks",
        ]
        #expect(Set(users) == allowed)
    }
}
