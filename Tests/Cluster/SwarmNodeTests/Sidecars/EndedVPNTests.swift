import Overlay
import Ports
import SwarmModel
import Testing

@testable import SwarmNode

struct EndedVPNTests {
    private var node = NodeHarness()

    private mutating func create(_ name: String, _ options: [String: String] = [:], isRouter: Bool = false) throws {
        var spec = NodeHarness.spec(name, image: name)
        for (key, value) in options { spec.set(key, value) }
        if isRouter { spec.taskTemplate.containerSpec?.capabilityAdd = ["CAP_NET_ADMIN"] }
        _ = try node.createService(spec)
    }

    private mutating func exit(_ name: String) throws {
        let container = node.containers.values.first { $0.isRunning && $0.info.name.hasPrefix(name) }
        node.exit(try #require(container).info.id, code: 1)
    }

    private var isClosed: Bool { node.networking.sandboxes.values.contains { $0.egressLimit?.allowsNothing == true } }

    @Test(arguments: [
        (true, true, false, true), (true, false, true, true), (true, false, false, false), (false, true, false, false),
    ])
    mutating func `only a VPN client's exit closes the egress of its sidecars`(
        isRouter: Bool, isIndependent: Bool, hasDevice: Bool, closes: Bool
    ) throws {
        node.start()
        try create("app", ["sidecar.of": "vpn", "sidecar.independent": "\(isIndependent)"])
        try create("vpn", hasDevice ? ["container.devices": "/dev/net/tun"] : [:], isRouter: isRouter)
        #expect(!isClosed)
        node.ignoresStopSignals = true
        try exit("vpn")
        #expect(node.containers.values.contains { $0.isRunning && $0.info.name.hasPrefix("app") })
        #expect(isClosed == closes)
    }

    @Test mutating func `a partner has no egress between two tasks of its VPN sidecar`() throws {
        node.start()
        try create("vpn", ["sidecar.of": "app", "sidecar.order": "first"], isRouter: true)
        try create("app")
        #expect(!isClosed)
        try exit("vpn")
        #expect(isClosed)
        node.advance(.seconds(10))
        #expect(!isClosed)
    }
}
