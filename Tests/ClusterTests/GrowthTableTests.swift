import Foundation
import Testing

@Suite struct GrowthTableTests {
    @Test func `every list of a request has a row in the table of growth`() throws {
        let folder = URL(filePath: #filePath).appending(path: "../../../Scripts/bench.d").standardized.path
        let result = try ScenarioTests().run("python3 -BX utf8 '\(folder)/growth_lists.py'", timeLimitSeconds: 300)
        #expect(result.passed, "\(result.output)")
    }
}
