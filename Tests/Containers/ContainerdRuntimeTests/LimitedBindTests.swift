import Testing

@testable import ContainerdRuntime

@Suite struct LimitedBindTests {
    /// A host on which `/var/run` is a link, dockerd has its own socket, and `/run/swarmd.sock` does not exist yet.
    private func bind(_ source: String) -> LimitedBind {
        let links = [
            "/var/run": "/run", "/var/run/": "/run", "/srv/link": "/run/swarmd.sock", "/srv/state": "/run/swarmd",
        ]
        return LimitedBind(
            source: source, adminSockets: ["/var/run/swarmd.sock", "/srv/api/admin.sock"], directory: "/run/swarmd/api"
        ) { links[$0] }
    }

    @Test(arguments: [
        "/var/run/docker.sock", "/run//docker.sock/", "/run/swarmd.sock", "/srv/link", "/srv/api/admin.sock",
        "/run/swarmd/api/docker.sock", "/run/swarmd/api/of-another-service.sock",
    ])
    func `every API socket becomes the task's own`(source: String) { #expect(bind(source) == .ownSocket) }

    @Test(arguments: ["/", "/run", "/var/run/", "/run/swarmd", "/run/swarmd/api", "/srv", "/srv/state", "/etc/.."])
    func `a directory with an API socket is refused`(source: String) { #expect(bind(source) == .refused) }

    @Test(arguments: ["/etc/traefik", "/run/dbus", "/run/swarm", "/srv/api2", "/srv/api/other.sock"])
    func `other sources stay`(source: String) { #expect(bind(source) == .unchanged) }
}
