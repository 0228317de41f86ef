import Glibc
import Testing

@testable import ContainerdRuntime

@Suite struct LeftoverExecTests {
    /// `O_PATH`, which Glibc does not export to Swift.
    private static let pathOnly: Int32 = 0o10_000_000

    @Test func `a shim that has begun to open a FIFO still finds a reader`() throws {
        let scratch: ScratchDirectory = try ScratchDirectory()
        scratch.shell("mkdir web && mkfifo web/check-old-stdout")
        let handle: Int32 = open(scratch.path + "/web/check-old-stdout", Self.pathOnly | O_CLOEXEC)
        try #require(handle >= 0)
        defer { close(handle) }
        #expect(LeftoverExec.releasePipes(in: scratch.path) == [LeftoverExec(containerID: "web", execID: "old")])
        #expect(scratch.shell("ls web") == "")
        // This fails where the shim's call would block.
        let writer: Int32 = open("/proc/self/fd/\(handle)", O_WRONLY | O_NONBLOCK | O_CLOEXEC)
        try #require(writer >= 0)
        close(writer)
    }
}
