import Foundation
import Testing

/// Real packets from a client port whose last connection led to a task that has ended since.
@Suite(.serialized, .enabled(if: getuid() == 0, "needs root"), .timeLimit(.minutes(2))) struct EndedTaskTests {
    @Test(arguments: [true, false], [1, 2])
    func `a client port that was connected to an ended task leads to one that lives`(isPublished: Bool, node: Int)
        async throws
    {
        var (a, b) = (MeshTests.a, MeshTests.b)
        (a.isServing, b.node) = (false, node)
        try await MeshTests().withCluster(2, [a, b]) { cluster in
            let client = isPublished ? "/run/netns/\(cluster.name)x" : cluster.path(a)
            let (host, port) = isPublished ? ("198.18.0.1", 8080) : ("10.0.1.5", 80)
            // In repair mode (TCP_REPAIR, 19) a socket ends without a word, so conntrack keeps its flow.
            let connect = """
                socket(S, PF_INET, SOCK_STREAM, 6); bind(S, sockaddr_in(41000, INADDR_ANY));
                connect(S, sockaddr_in(\(port), inet_aton("\(host)"))) && setsockopt(S, 6, 19, 1) && print "connected";
                """
            #expect(shell("nsenter --net=\(client) perl -MSocket -e '\(connect)'") == "connected")
            (a.isServing, b.isServing) = (true, false)
            await cluster.apply([a, b])
            await cluster.apply([a])
            let ask = "nsenter --net=\(client) curl -s -m 0.5 --local-port 41000 http://\(host):\(port)/cgi-bin/who"
            #expect(await eventually { shell(ask).hasPrefix("a ") })
        }
    }

    @Test func `a draining task keeps its connection while another one ends`() async throws {
        var (a, b, c) = (MeshTests.a, MeshTests.b, TestCluster.Workload(id: "c", node: 2, number: 23))
        (a.isServing, b.isServing) = (false, false)
        try await MeshTests().withCluster(2, [a, b, c]) { cluster in
            let log = "\(cluster.directory)/held"
            func hold(from port: Int, then action: String) -> String {
                """
                nsenter --net=/run/netns/\(cluster.name)x perl -MSocket -e '
                socket(S, PF_INET, SOCK_STREAM, 6); bind(S, sockaddr_in(\(port), INADDR_ANY));
                connect(S, sockaddr_in(8080, inet_aton("198.18.0.1"))) || die; \(action)'
                """
            }
            shell(hold(from: 41000, then: "setsockopt(S, 6, 19, 1)"))
            (b.isServing, c.isServing) = (true, false)
            await cluster.apply([a, b, c])
            let request = """
                open(L, ">", "\(log)"); syswrite(L, "connected\\n");
                select(undef, undef, undef, 0.05) until -e "\(log).go";
                syswrite(S, "GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n"); syswrite(L, join("", <S>) . "done");
                """
            cluster.background(hold(from: 41002, then: request))
            await waitWhile { !shell("cat \(log)").contains("connected") }
            (a.isServing, b.isServing) = (true, false)
            await cluster.apply([a, b])
            // The first port's new way shows that the flows have been swept.
            let ask = "curl -s -m 0.5 --local-port 41000 http://198.18.0.1:8080/cgi-bin/who"
            #expect(await eventually { cluster.client(ask).hasPrefix("a ") })
            shell("touch \(log).go")
            await waitWhile { !shell("cat \(log)").contains("done") }
            #expect(shell("cat \(log)").contains("\nb 198.18.0.200"))
        }
    }
}
