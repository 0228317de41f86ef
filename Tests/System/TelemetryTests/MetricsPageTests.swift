import Telemetry
import Testing

@Suite struct MetricsPageTests {
    @Test func `a public page lacks the restricted labels`() {
        var page = MetricsPage()
        page.gauge("a", "A.", 1, LabelSet([("x", "1")], restricted: [("r", "2")]), ["y": "3"])
        page.gauge("a", "A.", 2, LabelSet([], restricted: [("r", "2")]))
        #expect(page.text.hasSuffix("a{x=\"1\",r=\"2\",y=\"3\"} 1\na{r=\"2\"} 2\n"))
        page.isPublic = true
        #expect(page.text.hasSuffix("a{x=\"1\",y=\"3\"} 1\na 2\n"))
    }

    @Test func `samples of one metric stay together`() {
        var page = MetricsPage()
        page.gauge("a", "A.", 1, ["x": "1"], ["y": "2"])
        page.counter("b_total", "B.", 0.5)
        page.gauge("a", "A.", 2, [:], ["y": "3"])
        #expect(
            page.text == "# HELP a A.\n# TYPE a gauge\na{x=\"1\",y=\"2\"} 1\na{y=\"3\"} 2\n"
                + "# HELP b_total B.\n# TYPE b_total counter\nb_total 0.5\n")
    }

    @Test func `a stack gets the samples that it owns, whatever their labels say`() {
        var page = MetricsPage()
        let claimed: LabelSet = ["stack": "shop"]
        page.gauge("host", "H.", 1, claimed)
        page.gauge("a", "A.", 2, claimed.owned(by: "bank"))
        page.gauge("a", "A.", 3, LabelSet([]).owned(by: "shop"))
        #expect(page.limited(to: ["shop"]).text == "# HELP a A.\n# TYPE a gauge\na 3\n")
        #expect(page.limited(to: ["sho"]).text.isEmpty)
    }

    @Test func `pieces are whole lines of about the given size`() {
        var page = MetricsPage()
        for number in 0..<100 { page.gauge("a", "A.", number, ["n": String(number)]) }
        let pieces = Array(page.pieces(size: 100))
        #expect(pieces.allSatisfy { $0.count < 120 && $0.last == UInt8(ascii: "\n") })
        #expect(Array(pieces.joined()) == Array(page.text.utf8))
    }

    @Test func `of labels with the same valid name the first is kept`() {
        #expect(LabelSet([("a.é", "1"), ("a__", "2")]) == ["a__": "1"])
    }
}
