import Store
import SwarmCore
import SwarmModel
import Testing

@Suite struct VolumeMountTests {
    private func mount(_ source: String, replicas: UInt64 = 1) -> VolumeMount? {
        var service = Service(id: "s1")
        service.spec = ServiceSpec(name: "db", labels: ["tier": "gold"])
        service.spec.mode.replicated = ReplicatedMode(replicas: replicas)
        service.spec.taskTemplate.containerSpec = ContainerSpec(image: "db")
        service.spec.taskTemplate.containerSpec?.mounts = [Mount(source: source, target: "/data")]
        return VolumeMount.all(of: service).first
    }

    @Test(
        arguments: [
            ("data", "data"), ("{{.Service.Name}}-{{.Task.Slot}}", "db-12"),
            ("{{.Task.Slot}}v2{{.Task.Slot}}", "12v212"),
            ("{{.Service.Labels.tier}}", "gold"), ("{{.Node.Hostname}}", nil), ("{{.Task.ID}}", nil), ("{{", nil),
            ("{{len .Task.Slot}}", nil),
        ] as [(String, String?)])
    func `a name is tracked if it depends on nothing but the service and the slot`(source: String, name: String?) {
        #expect(mount(source)?.name(inSlot: 12) == name)
        if let name { #expect(mount(source)?.matches(name) == true) }
    }

    @Test func `a name gives its slot back`() {
        let names: [String] = ["v1-7", "v1-70", "v1-07", "v1-", "v2-7", "v1-x"]
        #expect(names.map { mount("v1-{{.Task.Slot}}")?.slot(of: $0) } == [7, 70, nil, nil, nil, nil])
        #expect(["data", "v{{.Task.Slot}}"].map { mount($0, replicas: 3)?.hasOneSlot } == [false, true])
    }
}
