import SwarmCore
import SwarmModel
import Testing

@Suite struct APIGrantTests {
    private func grant(role: String?, stacks: String?) throws -> APIGrant? {
        let labels = ["com.swarmd.api.role": role, "com.swarmd.api.stacks": stacks].compactMapValues { $0 }
        return try APIGrant(service: "proxy", ServiceOptions(labels: labels))
    }

    @Test func `the labels give the grant`() throws {
        #expect(try grant(role: nil, stacks: nil) == nil)
        #expect(try grant(role: "viewer", stacks: nil) == APIGrant(service: "proxy", role: .viewer))
        #expect(try grant(role: "deployer", stacks: "b, a,b")?.stacks == ["a", "b"])
    }

    @Test(
        arguments: [("veiwer", nil), ("", nil), (nil, "a"), ("viewer", ""), ("viewer", "a b")] as [(String?, String?)])
    func `an invalid label never means more rights`(role: String?, stacks: String?) {
        #expect(throws: SwarmError.self) { try grant(role: role, stacks: stacks) }
    }
}
