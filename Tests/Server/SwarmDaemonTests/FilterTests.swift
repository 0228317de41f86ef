import Ports
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@testable import DockerAPI

@Suite struct FilterTests {
    /// A million seconds after the beginning of time.
    private let now = Timestamp(nanoseconds: 1_000_000_000_000_000)

    @Test(
        arguments: [
            ("24h", 913_600), ("1h30m", 994_600), ("0", 0), ("5", 5), ("1970-01-02", 86_400),
            ("1970-01-02T01:00", 90_000), ("1970-01-02T01:00:05", 90_005), ("1970-01-02T01:00:00+01:00", 86_400),
            ("", nil), ("yesterday", nil), ("24 h", nil), ("nan", nil), ("2026-13-01", nil),
        ] as [(String, Int64?)])
    func `times are read as Docker reads them`(text: String, seconds: Int64?) {
        #expect(ClientTime.parse(text, now: now)?.seconds == seconds)
    }

    @Test func `fractions of a second are exact`() {
        #expect(ClientTime.parse("1795403339.617024649", now: now)?.nanoseconds == 1_795_403_339_617_024_649)
    }

    @Test(arguments: [["yesterday"], ["1h", "2h"]])
    func `a time that cannot be read does not stand for no limit`(texts: [String]) {
        #expect(throws: SwarmError.self) { _ = try AgeAndLabels(["until": texts], now: now) }
    }

    @Test func `only what is old enough and has the labels goes`() throws {
        let filters = try AgeAndLabels(["until": ["1h"], "label": ["a"], "label!": ["b=1", "c"]], now: now)
        let old = now + .seconds(-7200)
        #expect(filters.match(["a": "x"], createdAt: old))
        #expect(filters.match(["a": "x", "b": "1"], createdAt: old))
        #expect(!filters.match(["a": "x", "b": "1", "c": ""], createdAt: old))
        #expect(!filters.match(["a": "x"], createdAt: now))
        #expect(!filters.match(nil, createdAt: old))
    }

    @Test(
        arguments: [
            ("container", "0123", true), ("container", "web", true), ("container", "eb", false),
            ("image", "busybox", true), ("image", "busybox:latest", true), ("image", "busy", false),
            ("event", "exec_create", true), ("event", "exec", false), ("type", "image", false),
            ("label", "tier=front", true), ("service", "web", true), ("service", "other", false),
        ])
    func `events are found by the beginning of a name or an identifier`(key: String, value: String, fits: Bool) {
        let event = SwarmEvent(
            type: "container", action: "exec_create: sh ", actorID: "0123456789ab",
            attributes: ["name": "web.1", "image": "busybox:latest", "tier": "front"], scope: "local", time: now)
        #expect(EventFilter.matches(event, [key: [value]]) == fits)
    }

    @Test(
        arguments: [
            ("network", "app", true), ("network", "0a", true), ("network", "ap", false), ("publish", "8080", true),
            ("publish", "8000-8100/tcp", true), ("publish", "8080/udp", false), ("publish", "80", false),
            ("expose", "80", true), ("expose", "53/udp", true), ("expose", "81-90", false),
        ])
    func `containers are found by their networks and ports`(key: String, value: String, fits: Bool) throws {
        var standalone = StandaloneContainer()
        standalone.endpoints = [StandaloneEndpoint(networkID: "0a1b", networkName: "app", isOverlay: false)]
        standalone.ports = [PortBinding(transport: "tcp", containerPort: 80, hostPort: 8080)]
        standalone.ports[0].assignedPort = 8080
        standalone.exposedPorts = ["53/udp"]
        var info = ContainerInfo(
            id: "c", name: "c", image: "i", imageID: "i", labels: [:], state: .running, createdAt: now)
        var request = ContainerRequest(
            id: "c", name: "c", image: "i", spec: ContainerSpec(), network: .namespace(path: "/n"))
        request.standalone = standalone
        info.request = request
        #expect(try ConnectionFilters([key: [value]]).match(info, nil) == fits)
    }

    @Test(arguments: ["x", "80/icmp", "90-80", "127.0.0.1:80", "70000"])
    func `what is no port is refused`(text: String) {
        #expect(throws: SwarmError.self) { _ = try ConnectionFilters(["publish": [text]]) }
    }
}
