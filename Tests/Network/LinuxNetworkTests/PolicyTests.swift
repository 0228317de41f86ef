import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// Counts real connections under each balancing policy, at the VIP and at the published port.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(5))) struct PolicyTests {
    private static let tasks = [("a", 1, 21), ("b", 1, 22), ("c", 1, 23), ("caller", 1, 24)].map {
        TestCluster.Workload(id: $0.0, node: $0.1, number: $0.2)
    }

    /// Prints one word for each connection: the task that answered, `refused` or `silent`. Its arguments are the
    /// target's address and port, the seconds to wait, the first source port (0 for any), and one source address for
    /// each connection.
    private static let client = """
        use Socket; ($host, $port, $wait, $from, @sources) = @ARGV;
        for $source (@sources) {
            socket(S, PF_INET, SOCK_STREAM, 6); bind(S, sockaddr_in($from ? $from++ : 0, inet_aton($source))) or die $!;
            setsockopt(S, SOL_SOCKET, SO_SNDTIMEO, pack("q q", int($wait), ($wait - int($wait)) * 1e6));
            if (connect(S, sockaddr_in($port, inet_aton($host)))) {
                syswrite(S, "GET /name HTTP/1.0\\r\\n\\r\\n"); @lines = <S>; print $lines[-1];
            } else { print $!{ECONNREFUSED} ? "refused\\n" : "silent\\n" }
            close(S);
        }
        """

    private enum Entrance: CaseIterable { case vip, published }

    private struct Bed {
        let cluster: TestCluster

        func apply(_ policy: BalancingPolicy, stable: [Int] = [0, 1, 2], canary: [Int] = [], share: String = "") async {
            for node in 1...2 {
                func adapted(_ address: KeyPath<TestCluster.Workload, IPv4Address>) -> BalancingPolicy {
                    var policy = policy
                    policy.serviceID = "web"
                    policy.canary = Share(share).map {
                        .init(serviceID: "web", share: $0, backends: canary.map { tasks[$0][keyPath: address] })
                    }
                    return policy
                }
                var desired = cluster.desired(node, tasks)
                desired.networks["app"]?.services = [
                    VirtualService(
                        id: "web", virtualIP: address("10.0.1.5"), backends: stable.map { tasks[$0].app },
                        policy: adapted(\.app))
                ]
                for index in desired.publishedPorts.indices {
                    desired.publishedPorts[index].backends = stable.map { tasks[$0].ingress }
                    desired.publishedPorts[index].policy = adapted(\.ingress)
                }
                #expect(await cluster.networks[node - 1].apply(desired) == NetworkReport())
            }
        }

        /// `clients` are the last bytes of the source addresses, from 100 to 199.
        func connect(
            _ entrance: Entrance, from clients: [Int], to node: String = "198.18.0.2", wait: Double = 10, port: Int = 0
        ) -> [String] {
            let sources = clients.map { (entrance == .vip ? "10.0.1." : "198.18.0.") + "\($0)" }.joined(separator: " ")
            let (program, rest) = ("perl \(cluster.directory)/client", "\(wait) \(port) \(sources)")
            let output =
                entrance == .vip
                ? cluster.inside(tasks[3], "\(program) 10.0.1.5 80 \(rest)")
                : cluster.client("\(program) \(node) 8080 \(rest)")
            return output.split(separator: "\n").map(String.init)
        }

        func count(_ entrance: Entrance, _ times: Int, wait: Double = 10, port: Int = 0) -> [String: Int] {
            let answers = connect(entrance, from: Array(repeating: 100, count: times), wait: wait, port: port)
            return Dictionary(answers.map { ($0, 1) }, uniquingKeysWith: +)
        }
    }

    private func withBed(_ body: (Bed) async throws -> Void) async throws {
        let cluster = TestCluster(nodes: 2)
        do {
            try await cluster.start(Self.tasks)
            try Self.client.write(toFile: "\(cluster.directory)/client", atomically: false, encoding: .utf8)
            for task in Self.tasks { shell("echo \(task.id) > \(cluster.directory)/www-\(task.id)/name") }
            func addAddresses(_ prefix: String, _ link: String) -> String {
                "sh -c 'seq -f \"address add \(prefix).%g/24 dev \(link)\" 100 199 | ip -batch -'"
            }
            _ = cluster.client(addAddresses("198.18.0", "lan0"))
            _ = cluster.inside(Self.tasks[3], addAddresses("10.0.1", "eth1"))
            try await body(Bed(cluster: cluster))
        } catch {
            await cluster.stop()
            throw error
        }
        await cluster.stop()
    }

    @Test func `a canary gets exactly its share, and the kernel counts both sides`() async throws {
        try await withBed { bed throws in
            await bed.apply(BalancingPolicy(), stable: [0, 1], canary: [2], share: "10%")
            for entrance in Entrance.allCases { #expect(bed.count(entrance, 100) == ["a": 45, "b": 45, "c": 10]) }
            for network in bed.cluster.networks {
                #expect(try await network.canaryConnections() == ["web": CanaryConnections(stable: 90, canary: 10)])
            }
            await bed.apply(BalancingPolicy(), stable: [0, 1], canary: [2], share: "100%")
            for entrance in Entrance.allCases { #expect(bed.count(entrance, 10) == ["c": 10]) }
            #expect(try await bed.cluster.networks[0].canaryConnections() == ["web": CanaryConnections(canary: 10)])
            await bed.apply(BalancingPolicy(), stable: [0, 1], canary: [], share: "100%")
            for entrance in Entrance.allCases { #expect(bed.count(entrance, 10) == ["a": 5, "b": 5]) }
            await bed.apply(BalancingPolicy(), stable: [0, 1])
            for entrance in Entrance.allCases { #expect(bed.count(entrance, 10) == ["a": 5, "b": 5]) }
            #expect(try await bed.cluster.networks[0].canaryConnections() == [:])
        }
    }

    @Test func `source hash keeps a client on its task, on every node, and a new task moves few clients`() async throws
    {
        try await withBed { bed throws in
            var policy = BalancingPolicy()
            policy.hashesSource = true
            let clients = Array(100...199)
            for entrance in Entrance.allCases {
                await bed.apply(policy, stable: [0, 1])
                let before = bed.connect(entrance, from: clients)
                #expect(Set(before) == ["a", "b"])
                #expect(bed.connect(entrance, from: clients, to: "198.18.0.1") == before)
                await bed.apply(policy)
                let moved = zip(before, bed.connect(entrance, from: clients)).filter { $0 != $1 }.map(\.1)
                #expect(Set(moved) == ["c"] && (20...46).contains(moved.count), "\(moved)")
            }
            await bed.apply(policy, stable: [0, 1], canary: [2], share: "20%")
            let first = bed.connect(.published, from: clients)
            await bed.apply(policy, stable: [0, 1], canary: [2], share: "50%")
            let second = bed.connect(.published, from: clients)
            #expect((10...30).contains(first.count { $0 == "c" }) && (38...62).contains(second.count { $0 == "c" }))
            #expect(zip(first, second).allSatisfy { $0 == $1 || $1 == "c" })
        }
    }

    @Test func `rate limits, addresses and client subnets refuse at once`() async throws {
        try await withBed { bed throws in
            var policy = BalancingPolicy()
            policy.rateLimit = ConnectionRate("6/h")
            await bed.apply(policy)
            for entrance in Entrance.allCases {
                #expect(bed.count(entrance, 20) == ["a": 2, "b": 2, "c": 2, "refused": 14])
                #expect(Set(bed.connect(entrance, from: [101, 102, 103])) == ["a", "b", "c"])
            }
            policy = BalancingPolicy()
            policy.clients = ["198.18.0.128/26", "198.18.0.130", "fd00::/8"].compactMap { IPSubnet($0) }
            policy.addresses = ["198.18.0.2"].compactMap { IPSubnet($0) }
            await bed.apply(policy, stable: [0])
            #expect(bed.connect(.published, from: [127, 128, 191, 192]) == ["refused", "a", "a", "refused"])
            #expect(bed.connect(.published, from: [128], to: "198.18.0.1") == ["refused"])
            #expect(
                bed.cluster.host(2, "perl \(bed.cluster.directory)/client 127.0.0.1 8080 10 0 127.0.0.1") == "refused")
            #expect(bed.count(.vip, 3) == ["a": 3])
            for policy in [policy, BalancingPolicy()] {
                await bed.apply(policy, stable: [])
                for entrance in Entrance.allCases { #expect(bed.connect(entrance, from: [128]) == ["refused"]) }
            }
        }
    }

    @Test func `injected faults hit their share, and the kernel ends them without the daemon`() async throws {
        try await withBed { bed throws in
            func faults(reset: Int, drop: Int, for seconds: Int64) -> BalancingPolicy {
                var policy = BalancingPolicy()
                let end = Timestamp(nanoseconds: (Int64(Date().timeIntervalSince1970) + seconds) * 1_000_000_000)
                policy.faults = .init(reset: Share(hundredths: reset), drop: Share(hundredths: drop), expiry: end)
                return policy
            }
            for entrance in Entrance.allCases {
                // Fixed source ports make the hash's choice the same in every run.
                await bed.apply(faults(reset: 2500, drop: 0, for: 600), stable: [0])
                let reset = bed.count(entrance, 200, port: 20_000)
                #expect(Set(reset.keys) == ["a", "refused"] && (35...65).contains(reset["refused"] ?? 0), "\(reset)")
                await bed.apply(faults(reset: 5000, drop: 5000, for: 600), stable: [0])
                #expect(Set(bed.count(entrance, 8, wait: 0.3, port: 21_000).keys) == ["refused", "silent"])
            }
            await bed.apply(faults(reset: 10_000, drop: 0, for: 2), stable: [0])
            for network in bed.cluster.networks { await network.shutdown(removeEverything: false) }
            let deadline = Date().addingTimeInterval(30)
            while bed.count(.vip, 1) != ["a": 1], Date() < deadline { try await Task.sleep(for: .milliseconds(200)) }
            for entrance in Entrance.allCases { #expect(bed.count(entrance, 5) == ["a": 5]) }
            for node in 1...2 { try await bed.cluster.restart(node) }
        }
    }
}
