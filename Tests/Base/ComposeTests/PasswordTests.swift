import Testing

@testable import Compose

@Suite struct PasswordTests {
    @Test func `a changed password is a change, and is not shown`() {
        func spec(_ password: String) -> [String: [String: String]] { ["Mounts": ["o": "user=a,password=\(password)"]] }
        let changes = SpecDifference.changes(from: spec("first"), to: spec("second"))
        #expect(changes.map(\.old) == ["user=a,password=********"])
        #expect(changes.map(\.new) == ["user=a,password=********"])
    }
}
