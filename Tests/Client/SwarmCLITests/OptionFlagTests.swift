import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

@Suite struct OptionFlagTests {
    private let size = "com.swarmd.container.shm-size"

    @Test func `flags become labels`() throws {
        let spec = try ServiceLine.create(
            "--restart-max-delay", "1m", "--container-privileged", "--container-devices", "/dev/a",
            "--container-devices", "/dev/b:r", "--label", "a=b", "busybox")
        #expect(
            spec.labels == [
                "a": "b", "com.swarmd.restart.max-delay": "1m", "com.swarmd.container.privileged": "true",
                "com.swarmd.container.devices": "/dev/a,/dev/b:r",
            ])
    }

    @Test func `an update replaces a value, and an empty one removes the label`() throws {
        let spec = try ServiceLine.create("--container-shm-size", "1g", "busybox")
        #expect(try ServiceLine.update(spec, "--replicas", "2").labels == [size: "1g"])
        #expect(try ServiceLine.update(spec, "--container-shm-size", "2g").labels == [size: "2g"])
        #expect(try ServiceLine.update(spec, "--container-shm-size=").labels == [:])
    }

    @Test func `a flag and a label must agree`() throws {
        let spec = try ServiceLine.create("--container-shm-size", "1g", "--label", size + "=1024m", "busybox")
        #expect(throws: SwarmError.self) {
            try ServiceLine.create("--container-shm-size", "1g", "--label", size + "=2g", "busybox")
        }
        #expect(throws: SwarmError.self) {
            try ServiceLine.update(spec, "--container-shm-size", "1g", "--label-rm", size)
        }
    }

    @Test func `an invalid value is a usage error`() {
        #expect(throws: UsageError.self) { try ServiceLine.create("--restart-max-delay", "soon", "busybox") }
    }

    @Test func `no option's flag collides with another flag`() {
        for flags in [ServiceFlags.create, ServiceFlags.update] { #expect(Set(flags.map(\.name)).count == flags.count) }
    }

    @Test func `flags, values and label keys are completed`() {
        func candidates(_ words: String...) -> [String] {
            Completion(of: ["service"] + words, in: SwarmCommand.root).candidates { _ in [] }.map(\.text)
        }
        #expect(candidates("create", "--container-sh") == ["--container-shm-size"])
        #expect(candidates("update", "--container-privileged=f") == ["--container-privileged=false"])
        #expect(candidates("create", "--label", "com.swarmd.container.sh") == [size + "="])
        #expect(candidates("update", "--label-rm", "com.swarmd.container.sh") == [size])
    }
}
