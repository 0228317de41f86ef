import BuildPlanning
import SwarmCore
import Testing

struct SecretPreambleTests {
    @Test(arguments: [1, 7, 10_000])
    func `values arrive byte for byte, however the body is split`(size: Int) throws {
        let secrets = BuildSecrets(["a b/c": Array(0...255), "empty": [], "lines": Array("\n\n3 x\r\n".utf8)])
        let context = Array("\ncontext".utf8)
        var body = (SecretPreamble.encode(secrets) + context)[...]
        var (preamble, rest): (SecretPreamble, [UInt8]?) = (SecretPreamble(), nil)
        while rest == nil, !body.isEmpty {
            rest = try preamble.receive(body.prefix(size))
            body = body.dropFirst(size)
        }
        #expect(preamble.secrets == secrets)
        #expect(try #require(rest) + Array(body) == context)
    }

    @Test(arguments: [
        "hunter2\n", "-1 a\n", "512001 a\n", "1 a\nx1 a\ny\n", "0 a\u{1b}\n", String(repeating: "hunter2", count: 50),
        (0...32).map { "0 id\($0)\n" }.joined(),
    ])
    func `a malformed body is refused without being quoted`(body: String) {
        var preamble = SecretPreamble()
        let error = #expect(throws: SwarmError.self) { try preamble.receive(body.utf8) }
        #expect(error?.description.contains("hunter2") == false)
    }
}
