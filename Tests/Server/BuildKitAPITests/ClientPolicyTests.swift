import BuildPlanning
import SwarmCore
import SwiftProtobuf
import Testing

@testable import BuildKitAPI

struct ClientPolicyTests {
    private func refusal(_ answer: WirePolicyAnswer?) -> String? {
        let source = WireSource.download("https://me:hunter2@example.com/a?token=hunter3")
        return #expect(throws: SwarmError.self) { try ClientPolicy.accept(answer, about: source) }?.message
    }

    @Test func `sources have BuildKit's names`() throws {
        let digest = "sha256:" + String(repeating: "a", count: 64)
        #expect(WireSource.image("busybox").identifier == "docker-image://docker.io/library/busybox:latest")
        #expect(WireSource.image("a.test/b@" + digest).identifier == "docker-image://a.test/b@" + digest)
        let repository = WireSource.repository(try GitSource("https://me:pw@example.com/a.git#v1:app"))
        #expect(repository.identifier == "git://example.com/a.git#v1:app")
    }

    @Test func `only a decision to allow lets the build go on`() throws {
        try ClientPolicy.accept(.with { $0.decision = .init() }, about: .folder("context"))
        let denial = WirePolicyAnswer.with {
            ($0.decision.action, $0.decision.reasons) = (.deny, [.with { $0.name = "no downloads" }])
        }
        #expect(refusal(denial)?.hasSuffix("does not allow https://example.com/a: no downloads") == true)
        #expect(refusal(.with { $0.decision.action = .convert })?.contains("replaces") == true)
        #expect(refusal(WirePolicyAnswer())?.contains("digest or signatures") == true)
        #expect(refusal(nil) != nil)
    }
}
