import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct RootRotationTests {
    private let wanted = TLSInfo(trustRoot: "abc", certIssuerSubject: "s", certIssuerPublicKey: "k")

    private func node(_ info: TLSInfo) -> Node {
        var node = Node(id: "n")
        node.description.tlsInfo = info
        return node
    }

    @Test(arguments: [
        ("", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
        ("abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
        (
            "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
            "248d6a61d20638b8e5c026930c3e6039a33ce45964ff2167f6ecedd419db06c1"
        ),
    ])
    func `digests are those of the standard`(_ text: String, _ digest: String) {
        #expect(Digest.sha256(Array(text.utf8)) == digest)
    }

    private func text(_ progress: RootRotationProgress, isTerminal: Bool = true) -> [String] {
        progress.lines(isTerminal: isTerminal, columns: 120).map(\.text)
    }

    @Test func `where nobody watches, only the wanted root is said`() {
        var cluster = Cluster(id: "c")
        (cluster.tlsInfo, cluster.rootRotationInProgress) = (wanted, true)
        let first = RootRotationProgress(cluster, [node(wanted)])
        #expect(!first.isOver)
        #expect(
            text(first, isTerminal: false)
                == ["desired root digest: sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"])
        cluster.tlsInfo.trustRoot = ""
        cluster.rootRotationInProgress = false
        let second = RootRotationProgress(cluster, [node(wanted)])
        #expect(!second.isOver)
        #expect(
            text(second, isTerminal: false)
                == ["desired root digest: sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"])
        var last = wanted
        last.trustRoot = ""
        #expect(RootRotationProgress(cluster, [node(last)]).isOver)
    }

    @Test func `a terminal shows how many have the certificate, and then how many forgot the old root`() {
        var cluster = Cluster(id: "c")
        (cluster.tlsInfo, cluster.rootRotationInProgress) = (wanted, true)
        var other = wanted
        other.certIssuerPublicKey = "old"
        let halfway = RootRotationProgress(cluster, [node(wanted), node(other)])
        #expect(!halfway.isOver)
        let half = String(repeating: "=", count: 25) + ">" + String(repeating: " ", count: 25)
        let none = ">" + String(repeating: " ", count: 50)
        #expect(text(halfway).contains("  rotated TLS certificates:  [\(half)] 1/2 nodes"))
        #expect(text(halfway).contains("  rotated CA certificates:   [\(none)] 0/2 nodes"))
        cluster.rootRotationInProgress = false
        let done = RootRotationProgress(cluster, [node(wanted), node(wanted)])
        #expect(done.isOver)
        #expect(text(done).contains("  rotated CA certificates:   [\(String(repeating: "=", count: 50))>] 2/2 nodes"))
    }
}
