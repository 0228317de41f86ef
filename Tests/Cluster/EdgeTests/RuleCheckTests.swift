import Testing

@testable import Edge

/// Traefik 3.7 accepts the valid rules, and drops the others or never matches them.
struct RuleCheckTests {
    private let http = RuleCheck(isHTTP: true, isOld: false, hasTLS: false)

    @Test(arguments: [
        "Host(`a.com`)", "host(\"a.com\")", "HOST(`A.com.`) && Host(`a.com`)", "Pathprefix(`/a`)", "Host(`a`,)",
        "Host(`*.a.com`) && Host(`x.a.com`)", "Host(`::1`)", "Host(`192.0.2.1`)", "Host(`a`) &&\n Path(`/`)\n",
        "Host(\n`a`,\n)", "Host (`a_b`)", "PathPrefix(`/a`) && PathPrefix(`/a/b`) && !Path(`/a/b`)",
        "(Host(`a`) || Host(`b`)) && !Host(`a`)", "!(Host(`a`) && Host(`b`))", "!Host(`a`) && !Host(`b`)",
        "HostRegexp(`^.+\\.a\\.com$`)", "HostRegexp(\"a\\\\.b\")", "HostRegexp(`(?i)^[a-z]{2,3}\\p{L}*`)",
        "PathRegexp(`[](]\\(\\012[[:alpha:](]`)", "PathRegexp(`\\Q(\\E`)", "Header(`A`, `b`) && Header(`A`, `c`)",
        "Query(`a`)", "QueryRegexp(`a`, `^b`)", "Method(`get`) && Method(`GET`)", "Host(\"\\x61\")",
        "ClientIP(`10.0.0.0/8`) && ClientIP(`10.0.0.1`)", "ClientIP(`2001:db8::/32`)",
    ])
    func `a valid rule has no mistake`(rule: String) { #expect(http.mistakes(in: rule).map(\.text) == []) }

    @Test(arguments: [
        ("Host('a.com')", "invalid rule"), ("Host(a.com)", "invalid rule"), ("Host(`a`) & Path(`/`)", "invalid rule"),
        ("Host() && (PathPrefix()", "invalid rule"), ("Host: a.com", "invalid rule"), ("", "invalid rule"),
        ("Host(`a`)\n&& Path(`/`)", "line break"), ("Hosts(`a`)", "unknown matcher Hosts"),
        ("pathPrefix(`/a`)", "unknown matcher"), ("Headers(`a`, `b`)", "unknown matcher"),
        ("HostSNI(`a`)", "unknown matcher"), ("Host(``) || Host(`a`)", "empty value"),
        ("Host(`a.com:8080`)", "a port"), ("Host(`a.com/app`)", "a path"), ("Host(`[::1]`)", "a port"),
        ("Host(`a.com `)", "a space"), ("Host(`a.com,b.com`)", "several names"), ("Host(`ü.com`)", "ASCII"),
        ("Host(`${DOMAIN}`)", "unfilled variable"), ("Host(`.a.com`)", "unfilled variable"),
        ("Host(`a.*.com`)", "a pattern"), ("Host(`a`) && PathPrefix(`api`)", "leading slash"),
        ("Host(`a`) && Host(`b`)", "exclude each other"), ("Host(`a`) && !Host(`a`)", "exclude each other"),
        ("Host(`a`) && (Path(`/x`) || Path(`/y`)) && PathPrefix(`/z`)", "exclude each other"),
        ("PathPrefix(`/a/b`) && !PathPrefix(`/a`)", "exclude each other"), ("!PathPrefix(`/`)", "exclude each other"),
        ("Method(`GET`) && Method(`POST`)", "exclude each other"), ("Method(`GET,POST`)", "a comma"),
        ("ClientIP(`10.0.0.0/8`) && ClientIP(`192.0.2.1`)", "exclude each other"), ("ClientIP(`lan`)", "ClientIP"),
        ("Header(`a`)", "number of values"), ("HostRegexp(`{name:.+}.a.com`)", "Traefik 2"),
        ("HostRegexp(`*.a.com`)", "repeats nothing"), ("PathRegexp(`^/(?!api)`)", "lookahead"),
        ("PathRegexp(`(a`)", "without its )"), ("PathRegexp(`[a`)", "without its ]"),
        ("PathRegexp(`(a)\\1`)", "backreference"), ("HostRegexp(\"a\\.b\")", "backslash"),
    ])
    func `a rule that matches no request is fatal`(rule: String, words: String) {
        let found: [RuleCheck.Mistake] = http.mistakes(in: rule)
        #expect(found.count == 1 && found.allSatisfy { $0.isFatal && $0.text.contains(words) }, "\(found)")
    }

    @Test(arguments: [
        "Host(`a:80`) || Host(`a`)", "Host(`a:80`) || PathPrefix(`/`)", "Host(`a`) // comment", "Path(`/{id}`)",
        "PathPrefix(`/api/*`)",
    ])
    func `a rule that matches some request only warns`(rule: String) {
        #expect(http.mistakes(in: rule).map(\.isFatal) == [false])
    }

    @Test func `the old syntax and TCP have their own matchers`() {
        let old = RuleCheck(isHTTP: true, isOld: true, hasTLS: false)
        #expect(old.mistakes(in: "Host(`a`,`b`) && Host(`b`) && Headers(`a`,`b`) && Path(`/{id}`)").isEmpty)
        #expect(old.mistakes(in: "HostRegexp(`{name:.+}.a.com`)").isEmpty)
        #expect(old.mistakes(in: "Host(`a`,`b`) && Host(`c`)").map(\.isFatal) == [true])
        let plain = RuleCheck(isHTTP: false, isOld: false, hasTLS: false)
        #expect(["HostSNI(`*`)", "HostSNI(`a`)", "Host(`a`)"].map { plain.mistakes(in: $0).count } == [0, 1, 1])
        #expect(RuleCheck(isHTTP: false, isOld: false, hasTLS: true).mistakes(in: "HostSNI(`a`) && ALPN(`h2`)").isEmpty)
    }

    @Test func `a rule with very many alternatives is taken to match`() {
        let rule: String = (0..<40).map { "(Query(`a\($0)`) || Query(`b\($0)`))" }.joined(separator: " && ")
        #expect(http.mistakes(in: rule).isEmpty)
    }
}
