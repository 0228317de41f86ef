import SwarmCLI
import SwarmCore
import SwarmModel
import Testing

@Suite struct SizeTests {
    @Test func `the largest stored amounts can be printed`() {
        #expect(Size.cpus(.max).hasPrefix("9223372036.85"))
        #expect(Size.human(.min).hasPrefix("-92233720368547"))
        var spec = ServiceSpec(name: "web")
        spec.taskTemplate.resources = ResourceRequirements(limits: ResourceLimit(memoryBytes: .max, pids: .max))
        let description = ServiceDescription(service: Service(id: "s", spec: spec), networkNames: [:], now: .zero)
        #expect(description.text.contains("PIDs:\t\t\(Int64.max)"))
    }
}
