import Testing

@testable import ContainerdRuntime

@Suite struct CrunTests {
    @Test(
        arguments: [
            ("1.21", "+SECCOMP", false, nil), ("2.0", "+SECCOMP", false, nil), ("1.8.1", "+SECCOMP", true, nil),
            ("1.8.1", "+SECCOMP", false, "before 1.16"), ("UNKNOWN", "+SECCOMP", false, "before 1.16"),
            ("1.27", "+EBPF", true, "without SECCOMP"),
        ] as [(String, String, Bool, String?)])
    func `crun must confine containers, and an old one must be asked for`(
        version: String, features: String, isChosen: Bool, reason: String?
    ) {
        let text = "crun version \(version)\nspec: 1.0.0\n+APPARMOR +CAP \(features)\n"
        let obstacle = CrunDetection.obstacle(version: text, isChosen: isChosen)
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
