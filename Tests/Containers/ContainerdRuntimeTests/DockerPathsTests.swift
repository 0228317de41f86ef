import Testing

@testable import ContainerdRuntime

@Suite struct DockerPathsTests {
    private let paths = DockerPaths(socket: "/run/ours.sock", dataDirectory: "/data")

    @Test(
        arguments: [
            ("/var/run/docker.sock", "/run/ours.sock"), ("//run/./docker.sock", "/run/ours.sock"),
            ("/var/lib/docker/", "/data"), ("/var/lib/docker/volumes", "/data/volumes"),
            ("/var/lib/docker/containers/", "/data/containers"),
            ("/var/lib/docker/volumes/new/_data", nil),
            ("/var/lib/docker/plugins", nil), ("/var/lib/docker-data", nil),
            ("/var/lib/docker/volumes/../../other", nil),
            ("/var/run/docker.sock.old", nil), ("/run", nil),
        ] as [(String, String?)])
    func `only Docker's own paths are replaced`(source: String, expected: String?) {
        #expect(paths.replacement(for: source) { _ in false } == expected)
    }

    @Test func `a volume that only Docker has stays Docker's`() {
        let source = "/var/lib/docker/volumes/db/_data"
        #expect(paths.replacement(for: source) { $0.hasPrefix("/var/lib/docker") } == nil)
        #expect(paths.replacement(for: source) { _ in true } == "/data/volumes/db/_data")
    }

    @Test func `a shared bind of the socket's directory is left alone`() {
        #expect(DockerPaths.socketTarget(source: "/var/run/", target: "/r", propagation: "rslave") == "/r/docker.sock")
        #expect(DockerPaths.socketTarget(source: "/var/run", target: "/r", propagation: "rshared") == nil)
        #expect(DockerPaths.socketTarget(source: "/var/run/dbus", target: "/r", propagation: "rprivate") == nil)
    }
}
