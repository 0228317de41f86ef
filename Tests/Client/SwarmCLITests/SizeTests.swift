import SwarmCLI
import Testing

@Suite struct SizeTests {
    @Test func `the largest stored amounts can be printed`() {
        #expect(Size.cpus(.max).hasPrefix("9223372036.85"))
        #expect(Size.human(.min).hasPrefix("-92233720368547"))
    }
}
