import NIOHTTP1
import RegistryClient
import SwarmCore
import SwarmModel
import Synchronization
import Testing

private let digest = "sha256:" + String(repeating: "a", count: 64)
private let image = "app:1@\(digest)"

private func policy(_ scanner: FakeRegistry, timeout: Int64 = 60_000_000_000) -> ImagePolicy {
    ImagePolicy(
        scanner: ImageScanner(url: "http://\(scanner.host)/check?key=s3cret", token: "s3cret", timeout: timeout))
}

private func reply(_ json: String, status: HTTPResponseStatus = .ok) -> FakeRegistry.Reply {
    .init(status: status, body: Array(json.utf8))
}

@Suite struct ScannerTests {
    @Test func `the scanner gets the documented request, and its approval admits the image`() async throws {
        let answer: FakeRegistry.Answer = { _ in reply(#"{"Allowed":true,"Other":1}"#) }
        try await FakeRegistry.with(answer) { scanner in
            #expect(try await verify(image, policy(scanner)) == image)
            let request = try #require(scanner.requests.first)
            #expect(request.method == .POST && request.header("authorization") == "Bearer s3cret")
            let expected = """
                {"Digest":"\(digest)","Image":"docker.io/library/\(image)","Repository":"docker.io/library/app",\
                "Service":"shop_web","Stack":"shop","Tag":"1"}
                """
            #expect(request.body == expected)
        }
    }

    @Test(arguments: [
        (reply(#"{"Allowed":false,"Reason":"CVE-1\n\u001b for s3cret"}"#), "rejected it: CVE-1 for [hidden]"),
        (reply("{}"), "is not a JSON object"),
        (reply(#"{"Allowed":"true"}"#), "is not a JSON object"),
        (reply(#"{"Allowed":true}"#, status: .internalServerError), "status 500"),
        (reply(#"{"Allowed":true}"# + String(repeating: " ", count: 64 << 10)), "is larger than"),
        (FakeRegistry.Reply(status: .temporaryRedirect, headers: [("location", "/other")]), "status 307"),
    ])
    func `every other response is a refusal without the credential`(response: FakeRegistry.Reply, text: String)
        async throws
    {
        let answer: FakeRegistry.Answer = { _ in response }
        try await FakeRegistry.with(answer) { scanner in
            let message = try await verify(image, policy(scanner))
            #expect(message.contains(text) && !message.contains("s3cret"))
            #expect(scanner.requests.count == 1)
        }
    }

    @Test(
        arguments: [
            (nil, #"{"Allowed":true,"Warning":"old\ndatabase"}"#, "\nthe scanner warns of image app:1: old database"),
            (nil, #"{"Allowed":true,"Warning":[],"Local":1,"NeedsImage":"no"}"#, ""),
            ("warn", #"{"Allowed":true}"#, ""),
            (
                "warn", #"{"Allowed":false,"Reason":"CVE-1"}"#,
                "\nimage app:1 is admitted with a warning: the scanner of the swarm's image policy would reject it: "
                    + "CVE-1"
            ),
            (
                "warn", "{}",
                "\nimage app:1 is admitted with a warning: the swarm's image policy wants a scanner's verdict, but the "
                    + "request failed: the scanner's response is not a JSON object with the Boolean \"Allowed\""
            ),
        ] as [(String?, String, String)])
    func `a warning admits the image`(mode: String?, response: String, warning: String) async throws {
        let answer: FakeRegistry.Answer = { _ in reply(response) }
        try await FakeRegistry.with(answer) { scanner in
            var policy = policy(scanner)
            policy.scanner?.mode = mode
            let result = try await verify(image, policy)
            #expect(result == image + warning)
            #expect(scanner.requests.count == 1)
        }
    }

    @Test func `a scanner that needs the image gets it once, and is asked again`() async throws {
        let answer: FakeRegistry.Answer = { _ in reply(#"{"Allowed":false,"NeedsImage":true,"Reason":"absent"}"#) }
        try await FakeRegistry.with(answer) { scanner in
            let fetched = Mutex<[String]>([])
            let message = try await verify(image, policy(scanner)) { name in fetched.withLock { $0.append(name) } }
            #expect(message.hasSuffix("rejected it: absent") && scanner.requests.count == 2)
            #expect(fetched.withLock { $0 } == ["docker.io/library/app@\(digest)"])
            let failure = try await verify(image, policy(scanner)) { _ in
                throw SwarmError(.unauthenticated, "log in")
            }
            #expect(failure.hasSuffix("the request failed: log in"))
        }
    }

    @Test func `a response that never ends is a refusal after the timeout`() async throws {
        let answer: FakeRegistry.Answer = { _ in .init(body: Array(#"{"Allowed":true}"#.utf8), contentLength: 100) }
        try await FakeRegistry.with(answer) { scanner in
            let message = try await verify(image, policy(scanner, timeout: 100_000_000))
            #expect(message.hasSuffix("the scanner did not respond within 100ms"))
        }
    }

    @Test func `the scanner is not called for an image that fails another requirement`() async throws {
        let repository = SignedRepository()
        try await FakeRegistry.with(repository.reply) { server in
            var both = policy(server)
            both.keys = [CosignSample.p256.publicKey]
            let message = try await verify("\(server.host)/app:1", both)
            #expect(message.hasSuffix("it has no cosign signature"))
            #expect(!server.requests.contains { $0.method == .POST })
        }
    }
}
