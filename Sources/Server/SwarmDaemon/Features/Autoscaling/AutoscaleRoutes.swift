import DockerAPI
import EngineHTTP
import NIOHTTP1
import Orchestration
import Store
import SwarmCore
import SwarmModel

/// The routes that show the autoscaler's readings and its latest decisions.
enum AutoscaleRoutes {
    static func add(to router: inout Router, _ api: NodeAPI, _ autoscaler: AutoscaleDriver) {
        router.on(.GET, "/swarmd/autoscaling", access: .viewer, stacks: .filtered) { request in
            let store: ObjectStore = try await api.read()
            let visible = Visibility(request.principal, store)
            var services: [Service] = []
            store.services.forEach { if $0.spec.autoscaleBounds != nil, visible.includes($0) { services.append($0) } }
            return try .report(await autoscaler.statuses(of: services.sorted { $0.spec.name < $1.spec.name }))
        }
        router.on(.GET, "/swarmd/services/{id}/autoscaling", access: .viewer, stacks: .filtered) { request in
            let service: Service = try Visibility(request.principal, await api.read()).service(request.capture("id"))
            guard let status = await autoscaler.statuses(of: [service]).first else {
                throw SwarmError(
                    .notFound,
                    "service \(service.spec.name) is not autoscaled: set \(ServiceSpec.autoscaleMaxLabel) and a metric")
            }
            return try .report(status)
        }
    }
}
