import Foundation
import Testing

@Suite struct FieldReferencePageTests {
    @Test func `the page of API fields is current`() throws {
        let path = "../../../../../Sources/Documentation/reference/api-fields.md"
        let file = URL(filePath: #filePath).appending(path: path).standardized
        var text = try String(contentsOf: file, encoding: .utf8)
        let start = try #require(text.firstRange(of: "<!-- BEGIN GENERATED -->\n")).upperBound
        let end = try #require(text.firstRange(of: "<!-- END GENERATED -->")).lowerBound
        let expected = "\n\(FieldPage.text)\n\n"
        guard ProcessInfo.processInfo.environment["UPDATE_MANUAL"] == "1" else {
            #expect(text[start..<end] == expected, "run: UPDATE_MANUAL=1 Scripts/test --filter ReferencePageTests")
            return
        }
        text.replaceSubrange(start..<end, with: expected)
        try text.write(to: file, atomically: true, encoding: .utf8)
    }
}
