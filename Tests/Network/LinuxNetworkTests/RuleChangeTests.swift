import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// The daemon replaces a table when the kernel refuses a change, which would hide a wrong command.
@Suite(.enabled(if: getuid() == 0, "needs root")) struct RuleChangeTests {
    private var random = SeededGenerator(seed: 34)

    private mutating func backends(_ range: ClosedRange<UInt32>) -> [IPv4Address] {
        Bool.random(using: &random) && Bool.random(using: &random)
            ? [] : range.filter { _ in Bool.random(using: &random) }.map { IPv4Address(0x0a00_0100 + $0) }
    }

    private mutating func policy(_ id: String) -> BalancingPolicy {
        var policy = BalancingPolicy()
        guard Bool.random(using: &random) else { return policy }
        let shares = [0, 25, 500, 5000, 10_000].map { Share(hundredths: $0) }.shuffled(using: &random)
        policy.serviceID = id
        policy.hashesSource = Int.random(in: 0..<6, using: &random) == 0
        if Bool.random(using: &random) {
            policy.canary = .init(serviceID: id, share: shares[0], backends: backends(200...202))
        }
        policy.rateLimit = ConnectionRate(["", "1/s", "1000000/h"].randomElement(using: &random) ?? "")
        if Bool.random(using: &random) {
            let expiry = Timestamp(nanoseconds: 1_900_000_000_000_000_000)
            policy.faults = .init(
                reset: shares[1], drop: Share(hundredths: 10_000 - shares[1].hundredths), expiry: expiry)
        }
        let subnets = ["10.0.0.0/8", "10.1.0.0/16", "fd00::/8", "fd00::1", "0.0.0.0/0"].compactMap { IPSubnet($0) }
        policy.clients = subnets.filter { _ in Bool.random(using: &random) }
        policy.addresses = subnets.filter { _ in Bool.random(using: &random) }
        return policy
    }

    @Test func `a growing service needs few commands for each task, and leaves few chains behind`() throws {
        let name = "rg\(getpid())"
        shell("ip netns add \(name)")
        defer { shell("ip netns del \(name)") }
        let kernel = try NFTablesContext(namespace: "/run/netns/\(name)")
        var balancer = BalancerTable(gateway: address("10.0.1.1"))
        try kernel.run(balancer.replacement().creation)
        let steady = VirtualService(id: "steady", virtualIP: address("10.0.1.2"), backends: [address("10.0.1.4")])
        for count in Array(1...60) + [3, 59] as [UInt32] {
            let (old, backends) = (balancer, (0..<count).map { IPv4Address(0x0a00_0110 + $0 * 7 % 61) }.sorted())
            balancer.setServices([
                steady, VirtualService(id: "web", virtualIP: address("10.0.1.3"), backends: backends),
            ])
            let commands = try #require(balancer.transactions(from: old))
            for command in commands { try kernel.run(command) }
            if count == 60 { #expect(commands.joined().components(separatedBy: " be4 ").count == 2) }
            let listing = try kernel.run("list ruleset")
            #expect(KernelBalancers(listing: listing).virtualIPs[address("10.0.1.3")] == Set(backends))
            #expect(listing.contains("goto k1_1") && listing.contains("goto k\(count)_2"))
            #expect(listing.components(separatedBy: "chain k").count <= 20)
        }
    }

    @Test func `tables load with more nodes than their sets had room for`() throws {
        let name = "rn\(getpid())"
        shell("ip netns add \(name)")
        defer { shell("ip netns del \(name)") }
        let kernel = try NFTablesContext(namespace: "/run/netns/\(name)")
        var (balancer, host) = (BalancerTable(gateway: address("10.0.1.1")), HostRuleset())
        for count in [2, 3100] as [UInt32] {
            balancer.doors = Set((1...count).map { IPv4Address(0x0a02_0000 + $0) })
            host.tunnel = DesiredTunnel(address: address("10.2.0.0"), peers: balancer.doors)
            for table in [balancer.replacement(), host.replacement(prefix: "swm-")] {
                for command in table.transactions { try kernel.run(command) }
            }
        }
        #expect(try kernel.run("list set inet swarmd members").contains("10.2.12.28"))
    }

    @Test(arguments: [false, true])
    mutating func `the kernel accepts every change, and then holds the wanted backends`(isDualStack: Bool) throws {
        let name = "rc\(getpid())\(isDualStack)"
        shell("ip netns add \(name)")
        defer { shell("ip netns del \(name)") }
        let kernel = try NFTablesContext(namespace: "/run/netns/\(name)")
        var balancer = BalancerTable(gateway: address("10.0.1.1"))
        if isDualStack {
            let ipv6 = try #require(IPv6Subnet("fd00:1::/64"))
            balancer.ipv6 = IPv6Mapping(ipv4: try #require(IPv4Subnet("10.0.1.0/24")), ipv6: ipv6)
        }
        var gateway = GatewayTable(uplink: Uplink(number: 0), translatesEgress: true)
        var host = HostRuleset()
        for table in [balancer.replacement(), gateway.replacement(), host.replacement(prefix: "swm-")] {
            try kernel.run(table.creation)
        }
        var services = KeyedList<VirtualService>()
        for step in 0..<40 {
            for _ in 0..<2 {
                let number = UInt32.random(in: 1...5, using: &random)
                services.remove(id: "s\(number)")
                let free = (240...246).map { IPv4Address(0x0a00_0100 + $0) }
                    .filter { address in !services.contains { $0.virtualIP == address } }
                guard Int.random(in: 0..<5, using: &random) > 0, let vip = free.randomElement(using: &random) else {
                    continue
                }
                services.put(
                    VirtualService(
                        id: "s\(number)", virtualIP: vip, backends: backends(number * 20...number * 20 + 17),
                        policy: policy("s\(number)")))
            }
            let ports = services.flatMap { service in
                (0..<(service.id == "s1" ? 10 : 1)).map { (offset: UInt16) in
                    var port = PublishedPort(
                        transport: .udp, publishedPort: UInt16(service.virtualIP.value & 255) * 10 + offset,
                        targetPort: 80 + offset, mode: .ingress, backends: service.backends)
                    (port.policy, port.isDualStack) = (service.policy, isDualStack)
                    return port
                }
            }
            let old = (balancer: balancer, gateway: gateway, host: host)
            balancer.setServices(services)
            balancer.members = Set(backends(10...13))
            gateway = GatewayTable(
                uplink: Uplink(number: 0), translatesEgress: true, nodeAddress: address("10.0.1.254"), forwarded: ports)
            gateway.keepSlots(of: old.gateway)
            gateway.ipv6 = balancer.ipv6
            host.admission = PortAdmission(step % 7 == 6 ? [] : ports)
            host.tunnel = step % 4 == 3 ? nil : DesiredTunnel(address: address("10.0.2.1"), peers: balancer.members)
            (host.tracksTunnel, host.hasTunnelAddress) = (step % 3 == 0, step % 5 > 0)
            var commands = try #require(balancer.transactions(from: old.balancer))
            commands += gateway.transactions(from: old.gateway) + host.transactions(from: old.host, prefix: "swm-")
            if step % 10 == 9 {
                commands += [balancer.replacement(), gateway.replacement(), host.replacement(prefix: "swm-")]
                    .flatMap(\.transactions)
            }
            for command in commands {
                do { try kernel.run(command) } catch {
                    Issue.record("step \(step): \(error)\n\(command.prefix(3000))")
                    return
                }
            }

            let found = KernelBalancers(listing: try kernel.run("list ruleset"))
            let vips = services.map { ($0.virtualIP, Set($0.backends + ($0.policy.canary?.backends ?? []))) }
            let published = ports.map { ($0.key, Set($0.backends + ($0.policy.canary?.backends ?? []))) }
            try #require(found.virtualIPs == Dictionary(uniqueKeysWithValues: vips.filter { !$0.1.isEmpty }))
            try #require(found.ports == Dictionary(uniqueKeysWithValues: published.filter { !$0.1.isEmpty }))
        }
        let old = balancer
        balancer.setServices([])
        let empty = GatewayTable(uplink: Uplink(number: 0), translatesEgress: true)
        for command in try #require(balancer.transactions(from: old)) + empty.transactions(from: gateway)
            + HostRuleset().transactions(from: host, prefix: "swm-")
        {
            try kernel.run(command)
        }
        let rest = try kernel.run("list ruleset")
        for word in ["chain policy", "chain udp", "admit_", "counter", "limit", "_next", "_slots_"] {
            #expect(!rest.contains(word))
        }
        #expect(!rest.contains("chain check_") && !rest.contains("chain tunnels"))
    }
}
