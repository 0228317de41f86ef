import Foundation
import LoadBalancer
import Overlay
import SwarmCore
import Testing

@testable import LinuxNetwork

/// Real packets between nodes.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct MeshTests {
    static let a = TestCluster.Workload(id: "a", node: 1, number: 21)
    static let b = TestCluster.Workload(id: "b", node: 2, number: 22)
    static let fetch = "curl -s -m 3 http://"
    /// One datagram there and one back, by bash and head: other programs wait for more.
    static let ask = "exec 3<>/dev/udp/"
    static let hear = "; echo x >&3; timeout 3 head -n1 <&3"

    func withCluster(
        _ count: Int, _ tasks: [TestCluster.Workload], _ body: (TestCluster) async throws -> Void
    ) async throws {
        let cluster = TestCluster(nodes: count)
        do {
            try await cluster.start(tasks)
            try await body(cluster)
        } catch {
            await cluster.stop()
            throw error
        }
        await cluster.stop()
    }

    func answers(_ times: Int = 6, _ fetch: () -> String) -> [String] { (0..<times).map { _ in fetch() } }

    @Test func `containers on two nodes reach each other, with the biggest packets that the underlay carries`()
        async throws
    {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            #expect(cluster.pings(Self.a, Self.b.app))
            #expect(cluster.pings(Self.b, Self.a.app))
            #expect(cluster.inside(Self.a, "ip link show eth1").contains("mtu 1450"))
            #expect(cluster.pings(Self.a, Self.b.app, size: 1422))
            let size = cluster.inside(Self.a, "\(Self.fetch)\(Self.b.app)/big | wc -c")
            #expect(size == "3000000")
            #expect(cluster.inside(Self.a, "\(Self.fetch)\(Self.b.app)/cgi-bin/who") == "b \(Self.a.app)")
        }
    }

    @Test func `a virtual address leads to local and remote tasks in turn, and each sees its caller`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let seen = answers { cluster.inside(Self.a, "\(Self.fetch)10.0.1.5/cgi-bin/who") }
            #expect(seen.filter { $0 == "a 10.0.1.21" || $0 == "a 10.0.1.1" }.count == 3, "\(seen)")
            #expect(seen.filter { $0 == "b 10.0.1.21" }.count == 3, "\(seen)")
        }
    }

    @Test func `every node publishes the port of tasks that run anywhere, and they see the client`() async throws {
        try await withCluster(3, [Self.a, Self.b]) { cluster in
            for node in 1...3 {
                let seen = answers { cluster.client("\(Self.fetch)198.18.0.\(node):8080/cgi-bin/who") }
                #expect(Set(seen) == ["a 198.18.0.200", "b 198.18.0.200"], "node \(node): \(seen)")
                let datagrams = answers(4) { cluster.client("bash -c '\(Self.ask)198.18.0.\(node)/5353\(Self.hear)'") }
                #expect(Set(datagrams) == ["a 198.18.0.200", "b 198.18.0.200"], "node \(node): \(datagrams)")
                let size = cluster.client("\(Self.fetch)198.18.0.\(node):8080/big | wc -c")
                #expect(size == "3000000")
            }
            // The node without tasks, from itself and from another node.
            let own = answers(4) { cluster.host(3, "\(Self.fetch)127.0.0.1:8080/cgi-bin/who") }
            #expect(Set(own.map { $0.prefix(2) }) == ["a ", "b "], "\(own)")
            let lan = answers(4) { cluster.host(3, "\(Self.fetch)198.18.0.3:8080/cgi-bin/who") }
            #expect(Set(lan) == ["a 198.18.0.3", "b 198.18.0.3"])
            let other = answers(4) { cluster.host(1, "\(Self.fetch)198.18.0.3:8080/cgi-bin/who") }
            #expect(Set(other) == ["a 198.18.0.1", "b 198.18.0.1"])
            let container = answers(4) { cluster.inside(Self.a, "\(Self.fetch)198.18.0.3:8080/cgi-bin/who") }
            #expect(Set(container.map { $0.prefix(2) }) == ["a ", "b "], "\(container)")
        }
    }

    @Test func `a client whose address a network of the cluster has, too, is answered by the way that it came`()
        async throws
    {
        try await withCluster(3, [Self.a, Self.b]) { cluster in
            let address = "10.0.1.77"
            _ = cluster.client("ip addr add \(address)/32 dev lo")
            for node in [1, 3] {
                _ = cluster.host(node, "ip route add \(address)/32 via \(TestCluster.clientAddress)")
                let fetch = "curl -s -m 3 --interface \(address) http://198.18.0.\(node):8080/cgi-bin/who"
                let seen = answers(4) { cluster.client(fetch) }
                #expect(Set(seen.map { $0.prefix(2) }) == ["a ", "b "], "node \(node): \(seen)")
                if node == 3 { #expect(seen.allSatisfy { $0.hasSuffix(address) }, "\(seen)") }
            }
        }
    }

    @Test func `an overlay takes no address from its node, and clients in the ingress range are answered`() async throws {
        try await withCluster(2, [Self.a]) { cluster in
            // The gateway's, a task's and the node's own address on the ingress network, and one on the task's overlay.
            for client in ["10.0.0.1", "10.0.0.21", "10.0.0.254", "10.0.1.50"] {
                _ = cluster.client("ip addr add \(client)/32 dev lo")
                for node in [1, 2] {
                    _ = cluster.host(node, "ip route replace default via \(TestCluster.clientAddress)")
                    #expect(cluster.host(node, "busybox ping -c1 -W2 \(client)").contains("1 packets received"))
                    let fetch = "curl -s -m 3 --interface \(client) http://198.18.0.\(node):8080/cgi-bin/who"
                    #expect(cluster.client(fetch).hasPrefix("a "), "\(client) through node \(node)")
                }
                let ask = "sh -c 'echo x | socat -t 0.3 - UDP4:198.18.0.1:5353,bind=\(client)'"
                #expect(await eventually { cluster.client(ask).hasPrefix("a ") }, "\(client) by UDP")
            }
            #expect(!cluster.host(1, "ip route show table all").contains("10.0."))
            #expect(cluster.pings(Self.a, address(TestCluster.clientAddress)))
        }
    }

    @Test func `a node behind 1:1 NAT takes part in overlays and in the routing mesh`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            // The outside client becomes the router that gives node 2 its advertised address.
            _ = cluster.host(2, "sh -c 'ip -4 addr flush dev lan0; ip addr add 198.19.4.2/24 dev lan0'")
            _ = cluster.host(2, "ip route add default via 198.19.4.1")
            let router = """
                sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.lan0.send_redirects=0
                ip addr add 198.18.0.2/24 dev lan0; ip addr add 198.19.4.1/24 dev lan0
                nft "table ip nat { \
                chain a { type nat hook prerouting priority -100; ip daddr 198.18.0.2 dnat to 198.19.4.2; }; \
                chain b { type nat hook postrouting priority 100; ip saddr 198.19.4.2 snat to 198.18.0.2; }; }"
                """
            #expect(cluster.client("sh -c '\(router)'") == "")
            _ = cluster.host(1, "ip neigh flush dev lan0")
            _ = await cluster.networks[1].repair()
            #expect(cluster.pings(Self.a, Self.b.app))
            #expect(cluster.pings(Self.b, Self.a.app))
            for node in ["198.18.0.1", "198.18.0.2"] {
                let seen = answers(4) { cluster.host(1, "\(Self.fetch)\(node):8080/cgi-bin/who") }
                #expect(Set(seen) == ["a 198.18.0.1", "b 198.18.0.1"], "\(node)")
            }
        }
    }

    @Test func `one client port towards two nodes and one task stays apart`() async throws {
        try await withCluster(3, [Self.a]) { cluster in
            // Held open towards node 2 for longer than the request by node 3 has time: both lead to the same task.
            let request = "printf \"GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n\""
            let held =
                "sh -c '(sleep 3; \(request); sleep 1) | "
                + "socat -t 1 - TCP4:198.18.0.2:8080,sourceport=41000,reuseaddr & sleep 0.3; "
                + "\(request) | socat -t 1 - "
                + "TCP4:198.18.0.3:8080,sourceport=41000,reuseaddr,connect-timeout=1.5; wait'"
            let seen = cluster.client(held)
            #expect(seen.components(separatedBy: "a 198.18.0.200").count == 3, "\(seen)")
            // Nodes that masquerade share an address, too.
            for node in [2, 3] {
                let own = cluster.host(node, "curl -s -m 3 --local-port 42000 http://127.0.0.1:8080/cgi-bin/who")
                #expect(own.hasPrefix("a"), "node \(node): \(own)")
            }
        }
    }

    @Test func `a task that moves is found at its new node, and one that does not serve yet is reached`() async throws {
        try await withCluster(3, [Self.a, Self.b]) { cluster in
            #expect(cluster.pings(Self.a, Self.b.app))
            var moved = Self.b
            moved.node = 3
            moved.isServing = false
            await cluster.apply([Self.a, moved])
            #expect(cluster.pings(Self.a, moved.app))
            #expect(cluster.pings(moved, Self.a.app))
            let seen = answers { cluster.inside(Self.a, "\(Self.fetch)10.0.1.5/cgi-bin/who").prefix(1).description }
            #expect(Set(seen) == ["a"])
            // And back to the node that had it as a remote one meanwhile.
            moved.node = 1
            await cluster.apply([Self.a, moved])
            #expect(cluster.pings(Self.a, moved.app))
            #expect(cluster.pings(moved, Self.a.app))
        }
    }

    @Test func `a datagram socket that keeps sending finds another task when its own stops serving`() async throws {
        try await withCluster(3, [Self.a, Self.b]) { cluster in
            // One to a published port, one to the virtual address, each from one socket.
            func chat(_ namespace: String, _ host: String, _ port: Int, _ name: String) -> String {
                let log = "\(cluster.directory)/\(name)"
                let program = """
                    socket(S, PF_INET, SOCK_DGRAM, 17); connect(S, sockaddr_in(\(port), inet_aton("\(host)")));
                    while (1) {
                        send(S, "x", 0);
                        my $ready = ""; vec($ready, fileno(S), 1) = 1;
                        if (select($ready, undef, undef, 0.3) > 0 && defined recv(S, $data, 99, 0)) {
                            open(L, ">>", "\(log)"); print L $data; close(L);
                        }
                        select(undef, undef, undef, 0.05);
                    }
                    """
                shell("cat > \(log).pl <<'END'\nuse Socket;\n\(program)\nEND")
                cluster.background("nsenter --net=\(namespace) perl \(log).pl")
                return log
            }
            var tasks = [Self.a, Self.b]
            let logs = [
                chat("/run/netns/\(cluster.name)x", "198.18.0.3", 5353, "outside"),
                chat(cluster.path(Self.b), "10.0.1.5", 53, "inside"),
            ]
            for log in logs { await wait(for: ".", in: log) }
            for (index, log) in logs.enumerated() {
                let first = shell("head -c1 \(log)")
                tasks = [Self.a, Self.b]
                for position in tasks.indices { tasks[position].isServing = tasks[position].id != first }
                await cluster.apply(tasks)
                let other = first == "a" ? "b " : "a "
                // Old flows are forgotten behind the rules' back.
                await waitWhile { !shell("tail -n1 \(log)").hasPrefix(other) }
                #expect(shell("tail -n1 \(log)").hasPrefix(other), "\(index): \(shell("tail -n3 \(log)"))")
                // Nobody for a while, then somebody again.
                for position in tasks.indices { tasks[position].isServing = false }
                await cluster.apply(tasks)
                let lines = shell("wc -l < \(log)")
                await cluster.apply([Self.a, Self.b])
                await waitWhile { shell("wc -l < \(log)") == lines }
                #expect(shell("wc -l < \(log)") != lines, "\(index): nobody was found again")
            }
        }
    }

    @Test(arguments: [true, false])
    func `a client port that was connected to a lost task leads to one that lives`(isPublished: Bool) async throws {
        var (a, b) = (Self.a, Self.b)
        a.isServing = false
        try await withCluster(2, [a, b]) { cluster in
            let client = isPublished ? "/run/netns/\(cluster.name)x" : cluster.path(a)
            let (host, port) = isPublished ? ("198.18.0.1", 8080) : ("10.0.1.5", 80)
            // In repair mode (TCP_REPAIR, 19) a socket ends without a word, like one that has given up on its peer.
            let connect = """
                socket(S, PF_INET, SOCK_STREAM, 6); bind(S, sockaddr_in(41000, INADDR_ANY));
                connect(S, sockaddr_in(\(port), inet_aton("\(host)"))) && setsockopt(S, 6, 19, 1) && print "connected";
                """
            #expect(shell("nsenter --net=\(client) perl -MSocket -e '\(connect)'") == "connected")
            _ = cluster.host(2, "ip link set lan0 down")
            func ask() -> String {
                shell("nsenter --net=\(client) curl -s -m 0.5 --local-port 41000 http://\(host):\(port)/cgi-bin/who")
            }
            // A task that only stops serving keeps its connections.
            (a.isServing, b.isServing) = (true, false)
            await cluster.apply([a, b])
            #expect(ask() == "")
            b.isLost = true
            await cluster.apply([a, b])
            // Old flows are forgotten behind the rules' back.
            #expect((0..<10).contains { _ in ask().hasPrefix("a ") })
        }
    }

    @Test func `a client that was reset can connect again from the same port`() async throws {
        var (a, b) = (Self.a, Self.b)
        a.isServing = false
        try await withCluster(2, [a, b]) { cluster in
            let log: String = "\(cluster.directory)/waiting"
            let client: String = """
                open(L, ">", "\(log)"); socket(S, PF_INET, SOCK_STREAM, 6);
                bind(S, sockaddr_in(41000, INADDR_ANY));
                connect(S, sockaddr_in(8080, inet_aton("198.18.0.1"))) && syswrite(L, "connected");
                defined(sysread(S, $data, 1)) || syswrite(L, " reset");
                """
            cluster.background("nsenter --net=/run/netns/\(cluster.name)x perl -MSocket -e '\(client)'")
            await wait(for: "connected", in: log)
            _ = cluster.host(2, "ip link set lan0 down")
            (a.isServing, b.isServing, b.isLost) = (true, false, true)
            await cluster.apply([a, b])
            await wait(for: "reset", in: log)
            let ask: String = "curl -s -m 0.5 --local-port 41000 http://198.18.0.1:8080/cgi-bin/who"
            await waitWhile { !cluster.client(ask).hasPrefix("a ") }
        }
    }

    @Test func `frames from nodes that are no members are dropped`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let log = await listen(7000, in: cluster.path(Self.a), of: cluster)
            _ = cluster.client(Self.forge())
            let receiver = "socat -u - UDP4-SENDTO:\(Self.a.app):7000"
            func send(_ word: String) { _ = cluster.client("sh -c 'echo \(word) | \(receiver)'") }
            func sendHonestly(_ word: String) { _ = cluster.inside(Self.b, "sh -c 'echo \(word) | \(receiver)'") }
            send("forged")
            // A member's frame that comes later shows that the forged one would have been there by now.
            sendHonestly("honest")
            await wait(for: "honest", in: log)
            #expect(shell("cat \(log)") == "honest")
            await cluster.apply([Self.a, Self.b], strangers: [TestCluster.clientAddress])
            send("accepted")
            await wait(for: "accepted", in: log)
            #expect(shell("cat \(log)") == "honest\naccepted")
            // Out again, by the small step rather than by a whole new table.
            await cluster.apply([Self.a, Self.b])
            send("late")
            sendHonestly("last")
            await wait(for: "last", in: log)
            #expect(shell("cat \(log)") == "honest\naccepted\nlast")
        }
    }

    /// Its node lends it the address that the other members believe.
    @Test func `a container forges no frames through its own node, whatever address it takes`() async throws {
        let c = TestCluster.Workload(id: "c", node: 2, number: 23)
        try await withCluster(3, [Self.a, Self.b, c]) { cluster in
            let log = await listen(7000, in: cluster.path(Self.a), of: cluster)
            let stranger = await listen(4789, in: "/run/netns/\(cluster.name)x", of: cluster)
            func send(_ word: String, from task: TestCluster.Workload, to target: String) {
                _ = cluster.inside(task, "sh -c 'echo \(word) | socat -u - UDP4-SENDTO:\(target)'")
            }
            send("free", from: c, to: "\(TestCluster.clientAddress):4789")
            await wait(for: "free", in: stranger)
            #expect(shell("cat \(stranger)") == "free", "who is no member may be spoken to on that port")
            _ = cluster.inside(c, "ip addr add 198.18.0.3/32 dev lo")
            for source in ["", "local 198.18.0.3"] {
                _ = cluster.inside(c, Self.forge(source))
                send("forged", from: c, to: "\(Self.a.app):7000")
                _ = cluster.inside(c, "ip link del vx0")
            }
            send("honest", from: Self.b, to: "\(Self.a.app):7000")
            await wait(for: "honest", in: log)
            #expect(shell("cat \(log)") == "honest")
        }
    }

    /// Makes a link that reaches container `a` by frames like those of a node.
    private static func forge(_ source: String = "") -> String {
        let mac = MACAddress(derivedFrom: a.app)
        return """
            sh -c 'ip link add vx0 type vxlan id 4098 \(source) dstport 4789 nolearning;
            ip addr add 10.0.1.99/32 dev vx0; ip link set vx0 up;
            ip route add \(a.app)/32 dev vx0 src 10.0.1.99;
            ip neigh replace \(a.app) lladdr \(mac) dev vx0 nud permanent;
            bridge fdb replace \(mac) dev vx0 dst 198.18.0.1 self permanent'
            """
    }

    /// Whatever comes to that port, in a file.
    private func listen(_ port: Int, in namespace: String, of cluster: TestCluster) async -> String {
        let log = "\(cluster.directory)/heard-\(port)"
        cluster.background("nsenter --net=\(namespace) socat -u UDP4-RECV:\(port) OPEN:\(log),creat,append")
        await waitWhile { !shell("nsenter --net=\(namespace) ss -lun").contains(":\(port)") }
        return log
    }

    private func wait(for word: String, in file: String) async {
        await waitWhile { !shell("cat \(file)").contains(word) }
    }

    /// An address that is used again elsewhere was lost for five minutes: a late frame had moved it behind the tunnel.
    @Test func `a bridge learns nothing from frames that come late through the tunnel`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            // Node 1 forgets the task of node 2, whose frames still come.
            var desired = cluster.desired(1, [Self.a])
            desired.tunnel?.peers = [try #require(IPv4Address("198.18.0.2"))]
            #expect(await cluster.networks[0].apply(desired) == NetworkReport())
            _ = cluster.pings(Self.b, Self.a.app)
            let entries = cluster.sandbox(1, "app", "bridge fdb show dev vx0")
            #expect(!entries.contains(MACAddress(derivedFrom: Self.b.app).description), "\(entries)")
            #expect(cluster.sandbox(1, "app", "bridge -d link show dev vx0").contains("learning off"))
        }
    }

    @Test func `entries and devices that somebody removes come back`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let network = cluster.networks[0]
            _ = await network.repair()
            #expect(await network.repair() == [])
            let mac = MACAddress(derivedFrom: Self.b.app)
            for damage in [
                "bridge fdb del \(mac) dev vx0 self dst 198.18.0.2", "bridge fdb del \(mac) dev vx0 master",
                "ip neigh del \(Self.b.app) dev vx0",
                "bridge fdb replace \(mac) dev vx0 dst 198.18.0.77 self permanent",
                "ip neigh replace 10.0.1.88 lladdr 02:42:0a:00:01:58 dev vx0 nud permanent",
            ] {
                #expect(cluster.sandbox(1, "app", damage) == "", "\(damage)")
                #expect(await network.repair() == ["changed 1 forwarding entries of network app"], "\(damage)")
                #expect(cluster.pings(Self.a, Self.b.app), "\(damage)")
                #expect(await network.repair() == [])
            }
            #expect(cluster.sandbox(1, "app", "ip link del vx0") == "")
            #expect(!cluster.pings(Self.a, Self.b.app))
            #expect(await !network.repair().isEmpty)
            #expect(cluster.pings(Self.a, Self.b.app))
            #expect(await network.repair() == [])
        }
    }

    @Test func `the packet size follows the underlay and no connection is cut`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let before = cluster.inside(Self.a, "cat /sys/class/net/eth1/ifindex; ip -o link show eth1")
            for mtu in [1400, 1500] {
                for node in [1, 2] { _ = cluster.host(node, "ip link set lan0 mtu \(mtu)") }
                for network in cluster.networks { #expect(await !network.repair().isEmpty) }
                for network in cluster.networks { #expect(await network.repair() == []) }
                for device in ["eth0", "eth1"] {
                    #expect(cluster.inside(Self.a, "ip link show \(device)").contains("mtu \(mtu - 50) "))
                }
                #expect(cluster.sandbox(1, "app", "ip link show vx0").contains("mtu \(mtu - 50) "))
                #expect(cluster.host(1, "ip link").contains("mtu \(mtu - 50) "))
                let size = cluster.client("\(Self.fetch)198.18.0.1:8080/big | wc -c")
                #expect(size == "3000000")
            }
            #expect(cluster.inside(Self.a, "cat /sys/class/net/eth1/ifindex; ip -o link show eth1") == before)
        }
    }

    @Test func `a restarted daemon finds its tunnels as they are`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let before = cluster.sandbox(1, "app", "ip -o link show vx0")
            try await cluster.restart(1)
            await cluster.apply([Self.a, Self.b])
            #expect(cluster.sandbox(1, "app", "ip -o link show vx0") == before)
            #expect(cluster.pings(Self.a, Self.b.app))
        }
    }

    /// What containers sent by way of their gateway was lost for as long as they trusted its old address.
    @Test func `containers hear of their gateway's new hardware address when their node moves`() async throws {
        try await withCluster(1, [Self.a]) { cluster in
            let (gateway, home) = (address("10.0.1.1"), address("198.18.0.9"))
            #expect(cluster.pings(Self.a, gateway))
            _ = cluster.host(1, "ip addr add \(home)/24 dev lan0")
            var desired = cluster.desired(1, [Self.a])
            desired.tunnel?.address = home
            #expect(await cluster.networks[0].apply(desired) == NetworkReport())
            let mac = MACAddress(bridgeOf: home).description
            func isKnown() -> Bool { cluster.inside(Self.a, "ip neigh show \(gateway)").contains(mac) }
            await waitWhile { !isKnown() }
            #expect(isKnown())
        }
    }

    @Test func `a network that leaves a node leaves nothing and may return at once`() async throws {
        try await withCluster(2, [Self.a, Self.b]) { cluster in
            let files = "find \(cluster.directory)/2/networks \(cluster.directory)/2/netns -type f"
            for _ in 0..<3 {
                await cluster.apply([Self.a])
                #expect(shell(files).split(separator: "\n").count == 1, "only ingress is left")
                #expect(cluster.sandbox(1, "app", "ip neigh show dev vx0") == "")
                #expect(!cluster.sandbox(1, "app", "bridge fdb show").contains("198.18.0.2"))
                await cluster.apply([Self.a, Self.b])
            }
            #expect(cluster.pings(Self.a, Self.b.app))
            await cluster.networks[1].shutdown(removeEverything: true)
            #expect(cluster.host(2, "nft list ruleset") == "")
            await waitWhile { cluster.host(2, "ip -o link 2>/dev/null | wc -l") != "2" }
            #expect(cluster.host(2, "ip -o link 2>/dev/null | wc -l") == "2")
        }
    }

    @Test func `a thousand endpoints cost milliseconds, and one more a part of one`() async throws {
        let cluster = TestCluster(nodes: 1)
        try await cluster.networks[0].start()
        var desired = cluster.desired(1, [Self.a])
        _ = await cluster.networks[0].apply(desired)
        func remotes(_ count: Int) -> [IPv4Address: IPv4Address] {
            Dictionary(
                uniqueKeysWithValues: (0..<count).map {
                    (address("10.9.0.0").advanced(by: $0), address("198.18.1.0").advanced(by: $0 % 200))
                })
        }
        desired.networks["app"]?.remotes = RemoteTasks(remotes(1000))
        let network = cluster.networks[0]
        func cost(of desired: DesiredNetworking) async -> Duration {
            let start = await network.threadTime
            #expect(await network.apply(desired) == NetworkReport())
            return await network.threadTime - start
        }
        let whole = await cost(of: desired)
        #expect(cluster.sandbox(1, "app", "ip neigh show dev vx0 | wc -l") == "1000")
        desired.networks["app"]?.remotes = RemoteTasks(remotes(1001))
        let one = await cost(of: desired)
        _ = await network.repair()
        #expect(await network.repair() == [])
        #expect(whole < .seconds(1))
        #expect(one < .milliseconds(100))
        await cluster.stop()
    }
}

extension KernelNetwork {
    /// The CPU time of the actor's own thread, which other programs do not change.
    fileprivate var threadTime: Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
