import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// Tasks of other services that want to write to a service's volume.
enum GuestWriter {
    static let name: String = DrawnService.stack + "_guest"

    static func isGuest(_ service: Service) -> Bool { service.spec.isOneOff || service.spec.name == name }

    /// Whether it is a release job that its service waits for. The leader must end that without a user's help.
    static func isAwaited(_ job: Service, in store: ObjectStore) -> Bool {
        store.parent(of: job.spec)?.pendingRelease?.jobID == job.id
    }

    /// What `service run` sends.
    static func oneOff(of service: Service, in world: World) throws(SwarmError) -> ControlRequest {
        let id: ObjectID = String(world.steps, radix: 36)
        let job: OneOffJob = try OneOffJob(OneOffCommand(["migrate"]), of: service, id: id, in: world.checker.truth)
        return .createService(job.spec, registryAuth: nil)
    }

    /// A service or a job that mounts another service's volume.
    static func service(with mount: Mount, isJob: Bool) -> ControlRequest {
        var spec: ServiceSpec = ServiceSpec(name: name, labels: [:])
        spec[option: "volume.on-loss"] = "wait"
        spec.taskTemplate.containerSpec = ContainerSpec(
            image: SimulatedApplication(version: "v", behavior: .good).image)
        spec.taskTemplate.containerSpec?.mounts = [mount]
        spec.mode =
            isJob
            ? ServiceMode(replicatedJob: ReplicatedJobMode()) : ServiceMode(replicated: ReplicatedMode(replicas: 1))
        return .createService(spec, registryAuth: nil)
    }
}
