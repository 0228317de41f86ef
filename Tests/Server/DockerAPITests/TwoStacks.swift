import Ports
import Store
import SwarmCore
import SwarmModel
import SwarmNode

/// A swarm with one object of each kind in the stacks `ours` and `theirs`, and a standalone container.
///
/// Every name contains its stack's name, every ID starts with `id`, and every private value contains ``password``.
enum TwoStacks {
    static let password = "hunter2"
    static let passwordInBase64 = "aHVudGVyMg=="
    private static let stacks = ["ours", "theirs"]
    private static let driver = Driver(name: "local", options: ["o": "password=\(password)"])

    static func api(
        _ role: Role, stacks limit: [String]? = nil, objects extra: [StoreObject] = [],
        change: (inout EmptyRuntime) -> Void = { _ in }
    ) -> TestAPI {
        var runtime = EmptyRuntime()
        runtime.storedContainers = stacks.map(container) + [standalone]
        runtime.storedImages = stacks.map(image)
        runtime.storedVolumes = stacks.map(volume)
        runtime.storedExecs = stacks.map { stack in
            ExecInfo(
                id: "id-\(stack)-exec", containerID: "id-\(stack)-container", request: ExecRequest(command: ["sh"]),
                isRunning: false)
        }
        change(&runtime)
        var cluster = Cluster(id: "c1")
        cluster.spec.taskDefaults = TaskDefaults(logDriver: driver)
        return TestAPI(
            role: role, stacks: limit, cluster: cluster, objects: stacks.flatMap(objects) + extra, runtime: runtime)
    }

    /// Every way to name an object of the stack.
    static func references(to stack: String) -> [String] {
        let kinds = ["service", "task", "network", "secret", "config", "revision", "container", "exec", "volume"]
        return kinds.flatMap { ["id-\(stack)-\($0)", "\(stack)_\($0)"] }
            + ["id-\(stack)", "\(stack)_service.1", "\(stack)_image:1"]
    }

    private static func labels(_ stack: String) -> [String: String] { [StackLabel.namespace: stack] }

    private static func template(_ stack: String) -> TaskSpec {
        var container = ContainerSpec(image: "\(stack)_image:1")
        container.env = ["DB_PASSWORD=\(password)"]
        var mount = Mount(type: "volume", source: "\(stack)_volume", target: "/data")
        mount.volumeOptions = VolumeOptions(driverConfig: driver)
        container.mounts = [mount]
        var template = TaskSpec(containerSpec: container)
        template.logDriver = driver
        return template
    }

    private static func objects(_ stack: String) -> [StoreObject] {
        var service = Service(id: "id-\(stack)-service", spec: ServiceSpec(name: "\(stack)_service"))
        (service.spec.labels, service.spec.taskTemplate) = (labels(stack), template(stack))
        service.previousSpec = service.spec
        service.previousSpec?.taskTemplate.containerSpec?.env = ["DB_PASSWORD=old-\(password)"]
        var task = SwarmTask(id: "id-\(stack)-task", spec: template(stack), serviceID: service.id, slot: 1)
        (task.serviceName, task.serviceLabels, task.nodeID) = (service.spec.name, labels(stack), "n1")
        (task.status.state, task.status.containerStatus) = (.running, ContainerStatus(containerID: "id-\(stack)-c"))
        task.networksAttachments = [
            NetworkAttachment(
                network: AttachedNetwork(id: "id-ours-network"),
                addresses: [IPv4Subnet(stack == "ours" ? "10.0.1.3/24" : "10.0.1.4/24")].compactMap(\.self))
        ]
        let network = NetworkSpec(name: "\(stack)_network", labels: labels(stack))
        let secret = SecretSpec(name: "\(stack)_secret", labels: labels(stack), data: passwordInBase64)
        let config = ConfigSpec(name: "\(stack)_config", labels: labels(stack), data: passwordInBase64)
        var revision = ConfigSpec(name: "\(stack)_revision", labels: labels(stack), data: passwordInBase64)
        revision.labels?[StackLabel.revision] = "1"
        return [
            .network(Network(id: "id-\(stack)-network", spec: network)), .service(service), .task(task),
            .secret(Secret(id: "id-\(stack)-secret", spec: secret)),
            .config(Config(id: "id-\(stack)-config", spec: config)),
            .config(Config(id: "id-\(stack)-revision", spec: revision)),
        ]
    }

    /// Each container claims to be in `ours`.
    private static func container(_ stack: String) -> ContainerInfo {
        var info = ContainerInfo(
            id: "id-\(stack)-container", name: "\(stack)_container", image: "\(stack)_image:1",
            imageID: "sha256:\(stack)", labels: labels("ours"), state: .running, createdAt: .zero)
        (info.labels[Label.serviceID], info.labels[Label.taskID]) = ("id-\(stack)-service", "id-\(stack)-task")
        info.request = ContainerRequest(
            id: info.id, name: info.name, image: info.image, spec: template(stack).containerSpec ?? ContainerSpec())
        info.request?.logOptions = ["splunk-token": password]
        info.environment = ["FROM_IMAGE=\(password)"]
        info.health = .healthy
        info.healthChecks = [HealthCheck(start: .zero, end: .zero, exitCode: 0, output: password)]
        return info
    }

    /// It has the labels of a task of `ours`, as a container has whose image was committed from one.
    private static var standalone: ContainerInfo {
        var info = container("ours")
        (info.id, info.name) = ("id-theirs-standalone", "theirs_standalone")
        info.request?.standalone = StandaloneContainer()
        info.request?.standalone?.mounts = template("ours").containerSpec?.mounts
        return info
    }

    private static func image(_ stack: String) -> ImageInfo {
        var configuration = ImageConfiguration()
        configuration.env = ["FROM_IMAGE=\(password)"]
        return ImageInfo(
            id: "sha256:\(stack)", repoTags: ["\(stack)_image:1"], repoDigests: [], created: .zero, sizeBytes: 1,
            architecture: "amd64", os: "linux", layers: [], configuration: configuration)
    }

    private static func volume(_ stack: String) -> VolumeInfo {
        VolumeInfo(
            name: "\(stack)_volume", driver: "local", mountpoint: "/nonexistent", createdAt: .zero,
            labels: labels(stack), options: driver.options ?? [:])
    }
}
