import Testing

@testable import ContainerdRuntime

@Suite struct CrunTests {
    @Test(
        arguments: [
            ("1.8.1", "+SECCOMP +EBPF", .v2, nil), ("1.27", "+SECCOMP", .v1, nil), ("2.0", "+SECCOMP +EBPF", .v2, nil),
            ("1.27", "+SECCOMP", .v2, "without EBPF"), ("1.27", "+EBPF", .v2, "without SECCOMP"),
            ("0.17", "+SECCOMP +EBPF", .v2, "older"), ("UNKNOWN", "+SECCOMP +EBPF", .v2, "older"),
            ("1.8.1", "+SECCOMP", .hybrid, "side by side"), ("2.0", "+SECCOMP", .v1, "only with cgroup v2"),
        ] as [(String, String, CrunDetection.CgroupLayout, String?)])
    func `crun is used only where it confines containers as runc does`(
        version: String, features: String, cgroups: CrunDetection.CgroupLayout, reason: String?
    ) {
        let text = "crun version \(version)\nspec: 1.0.0\n+APPARMOR +CAP \(features)\n"
        let obstacle = CrunDetection.obstacle(version: text, cgroups: cgroups)
        #expect(reason.map { obstacle?.contains($0) == true } ?? (obstacle == nil))
    }

    /// The messages of crun 1.8.1 and 1.27.
    @Test(arguments: [
        ("executable file `x` not found in $PATH: No such file or directory", #""x": executable file not found"#),
        ("executable file `/x` not found: No such file or directory", "stat /x: no such file or directory"),
        ("open executable: Operation not permitted", "permission denied"),
        ("the path `/etc` is not a regular file: Operation not permitted", #""/etc": permission denied"#),
        ("the path `/x` exists but it is not executable: Operation not permitted", "permission denied"),
        ("chdir to `/x`: No such file or directory", "no such file or directory"),
    ])
    func `a refusal gets the words that clients look for`(message: String, words: String) {
        let normalized = CrunMessage.normalized("OCI runtime exec failed: \(message): unknown")
        #expect(normalized.hasPrefix("OCI runtime exec failed: unable to start container process: "))
        #expect(normalized.contains(words) && CrunMessage.normalized(normalized) == normalized)
    }
}
