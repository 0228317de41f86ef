import NIOCore
import NIOHTTP1
import Testing

@testable import DockerAPI

@Suite struct BuildKitRefusalTests {
    @Test(arguments: [1, 10, 1000])
    func `settings are acknowledged and a call is refused, in pieces of any size`(size: Int) throws {
        let settings: [UInt8] = [0, 0, 0, 4, 0, 0, 0, 0, 0]
        let acknowledgement: [UInt8] = [0, 0, 0, 4, 1, 0, 0, 0, 0]
        let call: [UInt8] = [0, 0, 2, 1, 4, 0, 0, 0, 3, 0x83, 0x86]
        let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
        let input = Array([preface, settings, call, acknowledgement].joined())
        var refusal = BuildKitRefusal()
        let answers = stride(from: 0, to: input.count, by: size).flatMap {
            refusal.receive(ByteBuffer(bytes: input[$0...].prefix(size)))
        }
        try #require(answers.count == 2)
        #expect(answers[0] == ByteBuffer(bytes: acknowledgement))
        #expect(answers[1].getBytes(at: 3, length: 6) == [1, 5, 0, 0, 0, 3])
        #expect(String(buffer: answers[1]).hasSuffix(BuildKitRefusal.message))
        #expect(BuildKitRefusal.message.utf8.count < 127)
    }

    @Test(arguments: ["/grpc", "/session"])
    func `a plain request gets the remedy`(uri: String) async {
        let (status, body) = await TestAPI().call(.POST, uri)
        #expect(status == 501 && body.contains("DOCKER_BUILDKIT=0"))
    }
}
