import Events
import SwarmCore
import Testing

@Suite struct WebhookSettingTests {
    private static func secret(_ byte: UInt8, count: Int = 24) -> String {
        "whsec_" + Base64.string(Array(repeating: byte, count: count))
    }

    @Test func eachSecretSignsTheIDTheTimeAndTheBody() throws {
        let secrets = try WebhookSecrets(parsing: "\(Self.secret(1))\r\n\(Self.secret(2))\n")
        var signed: [String] = []
        let message = WebhookMessage(id: "msg_1", index: 1, body: Array("{}".utf8))
        let headers = secrets.headers(for: message, at: Timestamp(nanoseconds: 7_500_000_000)) { content, key in
            signed.append(String(decoding: content, as: UTF8.self))
            return [key[0]]
        }
        #expect(signed == ["msg_1.7.{}", "msg_1.7.{}"])
        #expect(
            headers.map { "\($0): \($1)" } == [
                "webhook-id: msg_1", "webhook-timestamp: 7", "webhook-signature: v1,AQ== v1,Ag==",
            ])
    }

    @Test(arguments: ["", "hunter2", secret(1, count: 23), secret(1, count: 65), secret(1) + "\nwhsec_!"])
    func badSecretsAreRefused(text: String) {
        #expect(throws: SwarmError.self) { try WebhookSecrets(parsing: text) }
    }

    @Test(arguments: [
        ("service", true), ("node", false), ("service.update", true), ("service.create", false),
        ("service:name=web", true), ("service.update:image.new=app:2", true), ("service.update:name=db", false),
    ])
    func filters(text: String, matches: Bool) throws {
        let attributes = ["name": "web", "image.new": "app:2"]
        #expect(
            try #require(WebhookFilter(text)).matches(type: "service", action: "update", attributes: attributes)
                == matches)
    }

    @Test(arguments: ["", "container", "service.", "service.updated", "node.run", "service:name", "service:"])
    func badFiltersAreRefused(text: String) { #expect(WebhookFilter(text) == nil) }
}
