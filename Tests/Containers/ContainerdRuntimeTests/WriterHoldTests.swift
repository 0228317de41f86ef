import Ports
import Testing

@testable import ContainerdRuntime

@Suite struct WriterHoldTests {
    @Test func `a writer mounts the volume writable, by its name or by its directory`() {
        let hold = WriterHold(volumes: ["db": "/v/db/_data"])
        func writes(_ type: String, _ name: String, _ source: String, isWritable: Bool = true) -> Bool {
            hold.isWritten(by: [
                .init(type: type, name: name, source: source, destination: "/d", isWritable: isWritable)
            ])
        }
        #expect(writes("volume", "db", "/v/db/_data") && writes("bind", "", "/v/db/_data/sub"))
        #expect(!writes("volume", "db", "/v/db/_data", isWritable: false))
        #expect(!writes("volume", "other", "/v/other/_data") && !writes("bind", "", "/v/db/_data2"))
    }

    @Test func `the freezer is that of the container's whole group`() {
        func freezer(_ text: String) -> Freezer? { ControlGroup(text, mount: "/c").freezer(of: "id") }
        #expect(freezer("0::/swarm/id/init.scope\n") == Freezer(directory: "/c/swarm/id", isUnified: true))
        #expect(freezer("3:freezer:/swarm/id\n0::/\n") == Freezer(directory: "/c/freezer/swarm/id", isUnified: false))
        #expect(freezer("3:freezer:/\n0::/swarm/id\n") == Freezer(directory: "/c/swarm/id", isUnified: true))
        #expect(freezer("0::/swarm\n") == nil)
    }
}
