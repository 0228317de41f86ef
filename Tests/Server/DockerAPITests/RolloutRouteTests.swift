import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode
import Testing

@Suite struct RolloutRouteTests {
    private let api: TestAPI

    /// The service `web` with a canary of `v2` that waits at its only step, on two nodes.
    init() {
        var service: Service = Service(id: "s1", spec: ServiceSpec(name: "web"))
        service.spec.labels = ["com.swarmd.canary.steps": "25%:manual"]
        service.spec.mode = ServiceMode(replicated: ReplicatedMode(replicas: 1))
        service.spec.taskTemplate = TaskSpec(containerSpec: ContainerSpec(image: "v1"))
        service.spec.taskTemplate.containerSpec?.isolation = "default"
        (service.spec.taskTemplate.runtime, service.spec.taskTemplate.forceUpdate) = ("container", 0)
        (service.previousSpec, service.previousRegistryAuth) = (service.spec, "old-credential")
        service.spec.taskTemplate.containerSpec?.image = "v2"
        service.canary = CanaryProgress(at: Timestamp(nanoseconds: 1))
        service.canary?.holdingSince = Timestamp(nanoseconds: 1)
        service.canary?.share = Share("25%")
        service.updateStatus = UpdateStatus(state: "updating", message: "canary step 1 of 1: waiting for promotion")
        var task: SwarmTask = SwarmTask(id: "t1", spec: service.spec.taskTemplate, serviceID: "s1", slot: 1)
        (task.nodeID, task.status.state, task.isCanary) = ("n1", .running, true)
        api = TestAPI(objects: [.service(service), .task(task), .node(Node(id: "n2"))])
    }

    @Test func `the report adds up the counts and names the nodes that did not answer`() async {
        let body: String = await api.call(.GET, "/swarmd/services/web/rollout").body
        for part in [#""State":"waiting for promotion""#, #""MeasuredShare":"25%""#, #""UnansweredNodes":["n2"]"#] {
            #expect(body.contains(part), "\(body)")
        }
    }

    @Test func `a progress display does not see a held canary task as running`() async {
        let filter: String = "%7B%22_up-to-date%22%3A%5B%22true%22%5D%7D"
        let progress: String = await api.call(.GET, "/tasks?filters=\(filter)").body
        #expect(progress.contains(#""State":"starting","Err":"canary step 1 of 1: waiting for promotion""#))
        #expect(await api.call(.GET, "/tasks").body.contains(#""State":"running""#))
    }

    @Test func `history and lists show no credential, and a rollback uses it`() async {
        #expect(await api.call(.GET, "/swarmd/services/web/history").body.contains(#""Revision":2"#))
        #expect(await api.call(.POST, "/swarmd/services/web/rollback?to=x").status == 400)
        #expect(await api.call(.POST, "/swarmd/services/web/rollback?to=7").status == 404)
        #expect(await api.call(.POST, "/swarmd/services/web/rollback?to=1&from=3").body.contains("has changed"))
        #expect(await api.call(.POST, "/swarmd/services/web/rollback?to=1").status == 204)
        let service: Service? = api.node.snapshot().services["s1"]
        #expect(service?.registryAuth == "old-credential" && service?.canary == nil)
        for path in ["/swarmd/services/web/history", "/services"] {
            let body: String = await api.call(.GET, path).body
            #expect(body.contains("v2") && !body.contains("credential") && !body.contains("RevisionLog"))
        }
        #expect(await api.call(.POST, "/swarmd/services/web/promote").body.contains("has no canary to promote"))
    }

    @Test func `promote advances the step and stores no label`() async {
        #expect(await api.call(.POST, "/swarmd/services/web/promote?all=maybe").status == 400)
        #expect(await api.call(.POST, "/swarmd/services/web/promote").status == 204)
        let service: Service? = api.node.snapshot().services["s1"]
        #expect(service?.canary?.step == 1 && service?.spec.labels?.count == 1)
    }
}
