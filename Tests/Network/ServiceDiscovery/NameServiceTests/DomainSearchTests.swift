import NameService
import Testing

@Suite struct DomainSearchTests {
    /// An upstream server with A records for `hosts`, and with errors. Returns the names that it was asked.
    private func search(
        _ name: String, type: UInt16 = Question.a, hosts: [String] = [], errors: [String: ResponseCode] = [:]
    ) throws -> (asked: [String], reply: Reply?) {
        var reader = MessageReader(query(name, type: type))
        var (message, asked) = (try reader.message().0, [String]())
        guard var search = DomainSearch(message, domains: ["a", ".", "b"]) else { return ([], nil) }
        while true {
            let text = message.question.name.description
            asked.append(text)
            let code = errors[text] ?? (hosts.contains(text) ? .noError : .noSuchName)
            var writer = MessageWriter(responseTo: message, code: code, limit: 512)
            if hosts.contains(text), type == Question.a {
                _ = writer.answer(type: type, timeToLive: 600, data: [192, 0, 2, UInt8(asked.count)])
            }
            switch search.receive(writer.bytes) {
            case .ask(_, let next): message = next
            case .respond(let bytes): return (asked, Reply(bytes ?? []))
            }
        }
    }

    @Test(arguments: [ResponseCode.noSuchName, .serverFailure, .refused, .noError])
    func `the domains are tried in order, however the bare name fails`(code: ResponseCode) throws {
        let (asked, reply) = try search("nas", hosts: ["nas.b."], errors: ["nas.": code])
        #expect(asked == ["nas.", "nas.a.", "nas.b."])
        #expect(reply?.addresses == ["192.0.2.3"] && reply?.timeToLive == 5)
    }

    @Test func `a host without an IPv6 address still exists`() throws {
        let (asked, reply) = try search("nas", type: Question.aaaa, hosts: ["nas.a.", "nas.b."])
        #expect(asked == ["nas.", "nas.a."] && reply?.code == .noError)
    }

    @Test func `nothing is searched behind an answer or a failed domain, or for a name with dots`() throws {
        #expect(try search("nas", hosts: ["nas.", "nas.a."]).asked == ["nas."])
        #expect(try search("nas", hosts: ["nas.b."], errors: ["nas.a.": .serverFailure]).reply?.addresses == [])
        #expect(try search("nas").reply?.code == .noSuchName)
        #expect(try search("nas.example").asked == [])
    }
}
