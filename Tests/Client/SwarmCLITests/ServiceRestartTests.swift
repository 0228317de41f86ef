import SwarmModel
import Testing

@testable import SwarmCLI

@Suite struct ServiceRestartTests {
    @Test(arguments: [
        ("updating", "", "its update is in progress"), ("rollback_started", "", "its rollback is in progress"),
        ("paused", "", "a restart would resume its paused update"), ("updating", "canary step 1", "it has a canary"),
        ("rollback_paused", "", "a restart would resume its paused rollback"), ("completed", "", ""),
        ("rollback_completed", "", ""),
    ])
    func `a restart does not advance an unfinished update`(state: String, message: String, expected: String) {
        var service = Service(id: "id", spec: ServiceSpec(name: "web"))
        service.updateStatus = UpdateStatus(state: state, message: message)
        let reason: String = ServiceRestart.obstacle(to: service, isQuarantined: false) ?? ""
        #expect(reason.prefix { $0 != "." } == expected)
    }

    @Test func `a rollback warns only if it undoes nothing but a restart`() {
        var service = Service(id: "id", spec: ServiceRestart.restarted(ServiceSpec(name: "web")))
        (service.previousSpec, service.updateStatus) = (ServiceSpec(name: "web"), UpdateStatus(state: "completed"))
        #expect(ServiceRestart.rollbackWarning(for: service)?.contains("was a restart") == true)
        service.spec.taskTemplate.containerSpec = ContainerSpec(image: "app:2")
        #expect(ServiceRestart.rollbackWarning(for: service) == nil)
    }
}
