import FoundationEssentials
import HostSystem
import Testing

@testable import Compose
@testable import SwarmCLI

@Suite struct GitListingTests {
    @Test func `git tells tracked, new and ignored files apart, also in another user's checkout`() throws {
        let root = "/tmp/swarm-git-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: root) }
        let script = """
            mkdir -p "$0/app/[x]" && cd "$0" && git init -q && echo '*.key' >.gitignore && touch 'app/[x]/old' other &&
            git add . && touch 'app/[x]/new' 'app/[x]/a.key' && chown -R 1234 .
            """
        let made = try Program("sh", ["-c", script, root], environment: nil).start()
            .wait(timeout: .seconds(60), output: .keepFirst(4096))
        try #require(made.succeeded, "\(made.text)")
        let listing = try #require(StackDisk().gitListing(of: [root + "/app/[x]", "/etc"], in: root + "/app"))
        let states = ["app/[x]/old", "app/[x]/new", "app/[x]/a.key", "other"].map { listing.state(of: root + "/" + $0) }
        #expect(states == [.tracked, .untracked, .ignored, nil])
    }
}
