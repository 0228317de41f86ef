import SwarmCore
import Testing

@testable import Edge

/// The lines follow checkRetry in go-acme/lego, and Client.Do in hashicorp/go-retryablehttp.
struct LegoLogTests {
    private let now: Timestamp = Timestamp(nanoseconds: 1_800_000_000_000_000_000)
    private let limit: String = "urn:ietf:params:acme:error:rateLimited :: too many"

    private func log(_ lines: String...) -> LegoLog {
        lines.reduce(into: LegoLog()) {
            $0.read($1.first == "{" || $1.first == "\t" ? $1 : "2027/01/15 08:00:00 " + $1)
        }
    }

    @Test func `an early lego 4 ends with the refusal`() {
        let refusal: CARefusal? = log(
            "[INFO] starting", "Could not obtain certificates:",
            "\tacme: error: 429 :: POST :: https://[::1]/o :: \(limit), retry after 2027-01-16 09:30:00 UTC"
        ).finalRefusal
        #expect(refusal?.url == "https://[::1]/o" && refusal?.hasReasonAndTime == true)
        #expect(refusal?.failure(at: now, hiding: []).kind == .rateLimited(until: Timestamp("2027-01-16T09:30:00Z")))
        #expect(log("acme: error: 403 :: unauthorized :: the page says 429 :: \(limit)").finalRefusal == nil)
    }

    @Test func `later versions announce their sleep`() {
        let expected: CARefusal = CARefusal(status: 429, url: "https://ca/o", reason: limit, wait: .seconds(60))
        let four: LegoLog = log(
            "[WARN] retry: acme: error: 429 :: \(limit)",
            "[DEBUG] POST https://ca/o (status: 429): retrying in 1m0s (5 left)")
        let five: LegoLog = log(
            #"{"level":"WARN","msg":"retry: acme: error: 429 :: POST :: https://ca/o :: \#(limit)"}"#,
            #"{"level":"DEBUG","msg":"retrying request","request":"POST https://ca/o (status: 429)","#
                + #""timeout":60000000000,"remaining":5}"#)
        #expect(four.awaited == expected && five.awaited == expected)
    }

    @Test func `a short wait is sat out, and lego's own delay is not taken for the CA's`() {
        #expect(log("[DEBUG] GET https://ca/d (status: 503): retrying in 3s (5 left)").awaited == nil)
        #expect(log("[DEBUG] GET https://ca/d: retrying in 16s (1 left)").awaited == nil)
        let refusal: CARefusal? = log("[DEBUG] GET https://ca/d (status: 503): retrying in 8s (2 left)").awaited
        #expect(refusal?.failure(at: now, hiding: []) == OrderFailure(.refused, "the CA refused with status 503"))
    }

    @Test func `errors are classified, and credentials are hidden`() {
        let dead: LegoLog = log("Could not create client: s3c", "\tret")
        #expect(dead.failure(hiding: ["A=s3c\nret"]) == OrderFailure(.notSent, "Could not create client: [hidden]"))
        let five: LegoLog = log(#"{"level":"ERROR","msg":"Error","error":"new client: get directory at 'x'"}"#)
        #expect(five.failure(hiding: []) == OrderFailure(.notSent, "new client: get directory at 'x'"))
    }

    @Test(arguments: [("dev", false), ("4.35.2", false), ("5.0.4", true), ("v5.1.0+dev-detach", true)])
    func `the version is recognized`(name: String, isFive: Bool) {
        #expect((LegoCommand.Version(reported: "lego version \(name) linux/amd64") == .five) == isFive)
    }
}
