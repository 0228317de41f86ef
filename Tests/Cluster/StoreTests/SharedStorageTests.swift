import Store
import SwarmModel
import Testing

@Suite struct SharedStorageTests {
    /// A property that is stored beside `fields` would be missing from the encoding.
    @Test func `the large values are one reference each`() {
        let sizes = [
            MemoryLayout<SwarmTask>.size, MemoryLayout<Service>.size, MemoryLayout<ServiceSpec>.size,
            MemoryLayout<TaskSpec>.size, MemoryLayout<ContainerSpec>.size, MemoryLayout<ObjectStore>.size,
        ]
        #expect(sizes.allSatisfy { $0 == MemoryLayout<AnyObject>.size })
    }

    @Test func `a write deep in a copy leaves the original as it was`() {
        let original = SwarmTask(id: "t", spec: TaskSpec(containerSpec: ContainerSpec(env: ["A=1"])))
        var copy = original
        copy.spec.containerSpec?.env?.append("B=2")
        #expect(original.spec.containerSpec?.env == ["A=1"])
        #expect(copy.spec.containerSpec?.env == ["A=1", "B=2"])
    }
}
