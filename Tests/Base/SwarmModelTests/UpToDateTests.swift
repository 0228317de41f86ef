import SwarmModel
import Testing

@Suite struct UpToDateTests {
    @Test func `a task is up to date by its template, its endpoint, and a node that will do`() {
        var service = Service(id: "web")
        service.spec.taskTemplate.containerSpec = ContainerSpec(image: "busybox")
        var task = SwarmTask(id: "t", spec: service.spec.taskTemplate)
        task.endpoint = Endpoint()
        var node = Node(id: "n")
        node.spec.labels = ["zone": "a"]
        #expect(task.isUpToDate(with: service, on: nil))
        service.spec.taskTemplate.placement = Placement(constraints: ["node.labels.zone==a"])
        #expect(task.isUpToDate(with: service, on: node))
        #expect(!task.isUpToDate(with: service, on: nil))
        node.spec.labels = ["zone": "b"]
        #expect(!task.isUpToDate(with: service, on: node))
        task.spec = service.spec.taskTemplate
        #expect(task.isUpToDate(with: service, on: node))
        service.spec.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80)])
        #expect(!task.isUpToDate(with: service, on: node))
    }
}
