import DockerAPI
import EngineHTTP
import NIOHTTP1
import SwarmCore
import SwarmModel
import Testing

@Suite(.timeLimit(.minutes(1))) struct ScraperTokenTests {
    private let swarm = FakeSwarm()
    private let authenticator: Authenticator

    init() { authenticator = swarm.authenticator() }

    private func verdict(_ values: String..., needsToken: Bool = false) async -> String {
        let headers = HTTPHeaders(values.map { ("Authorization", $0) })
        do {
            let principal = try await authenticator.scraper(FakeSwarm.local, headers, needsToken: needsToken)
            return principal.stacks?.joined() ?? "all"
        } catch { return "\((error as? APIError)?.status.code ?? 0)" }
    }

    @Test func `a scraper without a token of ours is served unless one is required`() async {
        #expect(await verdict() == "all")
        #expect(await verdict(needsToken: true) == "401")
        for header in ["Bearer for-a-proxy", "Basic YTpi"] {
            #expect(await verdict(header) == "all")
            #expect(await verdict(header, needsToken: true) == "401")
        }
        #expect(swarm.with { $0.fetches } == 0)
    }

    @Test func `a damaged, foreign or revoked token is refused`() async {
        let token = swarm.addToken("team", stacks: ["shop"])
        #expect(await verdict(token) == "shop")
        #expect(await verdict(String(token.dropLast())) == "401")
        #expect(await verdict(FakeSwarm().addToken("team")) == "401")
        swarm.with { $0.contents.tokens = [] }
        swarm.advance()
        #expect(await verdict(token) == "401")
    }

    @Test func `a known token outlasts the quorum for a while`() async {
        let token = swarm.addToken("team", stacks: ["shop"])
        #expect(await verdict(token) == "shop")
        swarm.with { $0.failure = FakeSwarm.noQuorum }
        swarm.advance(Authenticator.scraperGrace)
        #expect(await verdict(token) == "shop")
        #expect(await verdict(swarm.addToken("new")) == "503")
        swarm.advance()
        #expect(await verdict(token) == "503")
    }
}
