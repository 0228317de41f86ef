import SwarmCore
import Testing

@testable import ImageBuilding

struct BuildahTests {
    @Test(arguments: [
        ("1.28.2", true), ("1.39.3-dev", true), ("2.0", true), ("1.23.1", false), ("1.9", false), ("", false),
    ])
    func `an old buildah is refused by its version`(version: String, isAccepted: Bool) {
        do {
            try BuildahVersion.check("buildah version \(version)\n", of: "/usr/bin/buildah")
            #expect(isAccepted)
        } catch {
            #expect(!isAccepted && error.message.contains(version) && error.message.contains("1.28 or later"))
        }
    }

    @Test func `a step's failure is buildah's last word, and not the step's`() {
        var output = RunOutput()
        let shown = output.show("Error: mine\nno endError: while running runtime: exit status 3\n")
        #expect(shown == "Error: mine\nno end\n")
        #expect(output.failure == "exit status 3")
    }
}
