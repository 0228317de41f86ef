import SwarmClient
import SwarmCore
import Testing

@Suite struct BearerTokenTests {
    private func token(_ text: String) throws -> BearerToken? { try BearerToken(environment: ["SWARMCTL_TOKEN": text]) }

    @Test func `a token from a file may have white space around it`() throws {
        let plain = try #require(try token("abc"))
        #expect(try token("\u{feff} abc\r\n") == plain)
        #expect(try token("") == nil)
    }

    @Test(arguments: [" ", "Bearer abc", "abc\r\nX-Other: 1", "ä"])
    func `text that is no token is refused`(text: String) {
        #expect(throws: SwarmError.self) { try token(text) }
    }

    @Test func `a token on an unprotected connection gets a warning`() throws {
        func warning(_ address: String, _ security: EngineSecurity? = nil) throws -> String? {
            BearerToken.exposure(on: try EngineHost(address, security: security))
        }
        #expect(try warning("tcp://manager:2375")?.contains("clear text") == true)
        var security = EngineSecurity(authority: nil, certificate: nil, key: nil)
        #expect(try warning("tcp://manager:2376", security)?.contains("not verified") == true)
        security.authority = "ca.pem"
        #expect(try warning("tcp://manager:2376", security) == nil)
        #expect(try warning("unix:///run/swarmd.sock") == nil && warning("ssh://manager") == nil)
    }
}
