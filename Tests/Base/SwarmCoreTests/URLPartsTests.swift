import SwarmCore
import Testing

@Suite struct URLPartsTests {
    @Test(arguments: [
        ("https://Host:1/a?b", "https|Host:1|/a?b"), ("host/v1/", "-|host|/v1/"), ("unix:///run/a", "unix||/run/a"),
        ("http://a:b@host", "http|a:b@host|"), ("tcp://host?a/b", "tcp|host?a|/b"), ("", "-||"),
    ])
    func `a URL is split as it is written`(text: String, expected: String) {
        let parts = URLParts(text)
        #expect("\(parts.scheme ?? "-")|\(parts.authority)|\(parts.target)" == expected)
    }

    @Test func `a query ends the authority where one is allowed`() {
        #expect(URLParts("http://host?a/b", allowsQuery: true).target == "?a/b")
    }

    @Test(arguments: [("a", "a|-"), ("a:", "a|"), (":1", "|1"), ("[::1]:2", "::1|2"), ("[::1", ""), ("[::1]2", "")])
    func `an authority is split into host and port`(text: String, expected: String) {
        let found: String = URLParts.split(text[...]).map { "\($0.host)|\($0.port ?? "-")" } ?? ""
        #expect(found == expected)
    }
}
