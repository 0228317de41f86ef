import NIOCore
import NIOHTTP1
import Testing

@testable import EngineHTTP

@Suite struct JSONWeightTests {
    private static func list(_ element: String, _ count: Int) -> String {
        "[" + repeatElement(element, count: count).joined(separator: ",") + "]"
    }

    private func status(_ text: String) -> UInt {
        do { _ = try JSONWeight.of(ByteBuffer(string: text)) } catch { return error.status.code }
        return 200
    }

    @Test(arguments: [("0", 300_000), ("\"\"", 300_000), ("[]", 200_000), ("{}", 20_000), (#"{"a":{}}"#, 20_000)])
    func `many tiny values are refused`(element: String, count: Int) {
        #expect(status(#"{"Services":\#(Self.list(element, count))}"#) == 413)
        #expect(status(#"{"Services":\#(Self.list(element, count).dropLast())"#) == 413)
    }

    @Test(arguments: [
        (#"{"TargetPort":1}"#, 16_384),
        (#"{"Name":"a","Protocol":"tcp","TargetPort":1,"PublishedPort":1,"PublishMode":"host"}"#, 20_000),
        (#"{"Type":"volume","Source":"v1000","Target":"/v1000"}"#, 30_000), (#""A1000=1""#, 150_000),
    ])
    func `the longest lists of a service pass`(element: String, count: Int) {
        #expect(status(#"{"EndpointSpec":{"Ports":\#(Self.list(element, count))}}"#) == 200)
    }

    @Test func `a huge map is refused, and many maps of labels pass`() {
        func map(_ count: Int) -> String { "{" + (0..<count).map { #""\#($0)":"""# }.joined(separator: ",") + "}" }
        #expect(status(map(50_000)) == 413)
        #expect(status(Self.list(map(1024), 50)) == 200)
    }

    @Test func `the steps of a rehearsal pass, and many empty specifications do not`() {
        #expect(status(#"{"Steps":\#(Self.list(#"{"remove":{"kind":"secret","name":"a"}}"#, 5000))}"#) == 200)
        #expect(status(#"{"Services":\#(Self.list("{}", 6000))}"#) == 413)
    }

    @Test func `nesting is bounded`() {
        #expect(status(String(repeating: #"[{"a":"#, count: 50)) == 200)
        #expect(status(String(repeating: #"[{"a":"#, count: 50) + "[") == 400)
        #expect(status(String(repeating: "]", count: 200) + String(repeating: "[", count: 101)) == 400)
    }

    @Test func `strings hide only what a decoder takes for their content`() {
        let deep = String(repeating: "[", count: 101)
        #expect(status(#"["\"\#(deep)"]"#) == 200)
        #expect(status(#"["\\",\#(deep)"#) == 400)
        #expect(status("[\0]\0") == 400)
    }
}
