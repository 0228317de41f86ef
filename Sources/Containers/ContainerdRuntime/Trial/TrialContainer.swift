import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Ports
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// A container that only containerd knows. It needs no image, and no list, event or log shows it.
struct TrialContainer: Sendable {
    let id: String
    /// Has a namespace of its own, which the search for orphans leaves alone.
    let client: ContainerdClient
    let configuration: RuntimeConfiguration

    /// It is removed with the container.
    var directory: String { configuration.runDirectory + "/" + id }

    /// A default container's namespaces, kernel settings and filters, because a runtime may fail on any of them.
    func specification(
        _ spec: ContainerSpec, network: ContainerRequest.NetworkMode = .none, hasAppArmor: Bool = false
    ) throws(SwarmError) -> OCISpecification {
        let request = ContainerRequest(
            id: "\(id)-\(UInt32.random(in: 0 ... .max))", name: id, image: "", spec: spec, network: network)
        var result = try SpecificationBuilder(
            request: request, image: ImageConfiguration(), user: OCISpecification.User(uid: 0, gid: 0),
            cgroupParent: configuration.cgroupParent, directory: directory,
            usesCgroupV2: ContainerdRuntimeService.usesCgroupV2, taskMounts: [], hasAppArmor: hasAppArmor
        ).build()
        result.mounts.removeAll { $0.type == "bind" }
        return result
    }

    /// Its program does not start yet. `output` is the file for both of its streams.
    func create(
        _ specification: OCISpecification, with runtime: NodeRuntimes.Runtime, rootfs: [Containerd_Types_Mount] = [],
        output: String? = nil
    ) async throws(SwarmError) {
        let bytes = try ImageService.encode(specification)
        let stream = output.map { URL(filePath: $0).absoluteString } ?? ""
        do throws(SwarmError) {
            try await containerdOnce("Containers.Create") {
                _ = try await client.containers.create(
                    .with {
                        $0.container.id = id
                        try configuration.select(runtime, in: &$0)
                        $0.container.spec.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/Spec"
                        $0.container.spec.value = Data(bytes)
                    }, options: ContainerdClient.quick)
            }
            try await containerdOnce("Tasks.Create") {
                _ = try await client.tasks.create(
                    .with { ($0.containerID, $0.rootfs, $0.stdout, $0.stderr) = (id, rootfs, stream, stream) },
                    options: ContainerdClient.slow)
            }
        } catch {
            ShimProcess.end(of: id, client)
            throw error
        }
    }

    /// What fails is tried again before the next trial.
    func remove() async {
        await client.killTask(id)
        try? await containerdOnce("Tasks.Delete") {
            _ = try await client.tasks.delete(.with { $0.containerID = id }, options: ContainerdClient.slow)
        }
        try? await containerdOnce("Containers.Delete") {
            _ = try await client.containers.delete(.with { $0.id = id }, options: ContainerdClient.quick)
        }
        try? FileManager.default.removeItem(atPath: directory)
    }
}
