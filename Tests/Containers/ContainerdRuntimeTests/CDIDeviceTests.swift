import CDI
import FoundationEssentials
import Logging
import Ports
import SwarmCore
import SwarmModel
import Testing

@testable import ContainerdRuntime

@Suite struct CDIDeviceTests {
    private static let file = """
        cdiVersion: 0.7.0
        kind: example.com/gpu
        devices:
        - name: a
          containerEdits:
            env: [MODE=device]
            additionalGids: [44]
            deviceNodes: [{path: /dev/invented, hostPath: /dev/zero, permissions: r}]
            mounts: [{hostPath: /usr/lib, containerPath: /opt/driver, options: [ro]}]
            hooks: [{hookName: createContainer, path: /bin/true}]
        """

    @Test func `edits reach the specification, and can be taken back`() throws {
        let catalog = DeviceCatalog([[try CDIFile(Array(Self.file.utf8), path: "a.yaml")]])
        var builder = SpecificationTests.builder(ContainerSpec(args: ["x"], env: ["MODE=own"]))
        builder.taskMounts = [.init(destination: "/opt/driver/cache"), .init(destination: "/opt")]
        let plain = try builder.build()
        var edited = plain
        try edited.apply(catalog.edits(for: [DeviceClaim("gpu:1")], reserved: nil))
        #expect(edited.process.env.filter { $0.hasPrefix("MODE=") } == ["MODE=device"])
        #expect(edited.process.user.additionalGids == [44] && edited.hooks?["createContainer"]?.count == 1)
        #expect(edited.linux.devices?.map { "\($0.path) \($0.major):\($0.minor)" } == ["/dev/invented 1:5"])
        #expect(edited.linux.resources.devices.last?.access == "r")
        let order = edited.mounts.map(\.destination).filter { $0.hasPrefix("/opt") }
        #expect(order == ["/opt", "/opt/driver", "/opt/driver/cache"])
        edited.restore(plain.baseline, environment: plain.process.env)
        #expect(edited.mounts == plain.mounts && edited.hooks == nil && edited.linux.devices == nil)
    }

    @Test func `files are followed, and a bad one costs no device`() throws {
        let directory = FileManager.default.temporaryDirectory.path + "/cdi-\(UUID())"
        let registry = DeviceRegistry(directories: [directory], logger: Logger(label: "test"))
        #expect(registry.inventory.devices == [] && registry.inventory.problems == [])
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        func write(_ text: String, to name: String) throws -> [Int] {
            try Data(text.utf8).write(to: URL(filePath: directory + "/" + name))
            registry.refresh()
            return [registry.inventory.devices.count, registry.inventory.problems.count]
        }
        #expect(try write(Self.file, to: "a.yaml") == [1, 0])
        #expect(try write("{", to: "b.json") == [1, 1])
        #expect(try write("", to: "a.yaml") == [1, 2])
        try FileManager.default.removeItem(atPath: directory + "/a.yaml")
        registry.refresh()
        #expect(registry.inventory.devices == [])
    }
}
