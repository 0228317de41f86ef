import Compose
import Testing

@testable import SwarmCLI

@Suite struct StackLimitTests {
    @Test func `a missing object has a remedy for each cause`() {
        let text: String = StackLimit(stacks: ["shop"]).explanation(of: .secret, "shop_key", for: nil)
        #expect(text.contains("does not exist, or is hidden from you: your access is limited to stack shop"))
        #expect(text.contains("`swarmctl policy set --share secret:shop_key shop`"))
        #expect(text.contains("create it with `--label com.docker.stack.namespace=shop`"))
    }

    @Test func `nobody is told to create a name that the limit forbids`() {
        let text: String = StackLimit(stacks: ["a", "b"]).explanation(of: .network, "edge", for: "b")
        #expect(text.contains("--share network:edge b`") && text.contains("begins with b_"))
    }

    @Test func `a name that a policy would read as a pattern gets no command`() {
        #expect(!StackLimit(stacks: ["a"]).explanation(of: .config, "*", for: "a").contains("policy set"))
    }
}
