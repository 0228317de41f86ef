import ContainerdAPI
import FoundationEssentials
import GRPCCore
import Ports
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// Has containerd, its shim and a runtime set up a container, and removes it before its program starts.
struct StartTrial: Sendable {
    enum Outcome: Sendable, Equatable {
        case passed
        case failed(String)
        /// containerd did not answer, or the disk is full. Others report both.
        case unknown
    }

    private static let id: String = "start-trial"

    /// Has a namespace of its own, which the search for orphans leaves alone.
    let client: ContainerdClient
    let configuration: RuntimeConfiguration

    func run(with runtime: NodeRuntimes.Runtime) async -> Outcome {
        // A daemon that was killed may have left one.
        await remove()
        var outcome: Outcome = .passed
        do { try await create(with: runtime) } catch {
            let isUnknown: Bool = error.isUnanswered || error.code == .resourceExhausted || error.rpc == nil
            outcome = isUnknown ? .unknown : .failed(error.message)
            ShimProcess.end(of: Self.id, client)
        }
        await remove()
        return outcome
    }

    private var root: String { configuration.runDirectory + "/" + Self.id }

    /// A default container's namespaces, kernel settings and filters, because a runtime may fail on any of them.
    private func specification() throws(SwarmError) -> OCISpecification {
        let request: ContainerRequest = ContainerRequest(
            id: "\(Self.id)-\(UInt32.random(in: 0 ... .max))", name: Self.id, image: "",
            spec: ContainerSpec(image: "", args: ["/file"]))
        var result: OCISpecification = try SpecificationBuilder(
            request: request, image: ImageConfiguration(), user: OCISpecification.User(uid: 0, gid: 0),
            cgroupParent: configuration.cgroupParent, directory: root,
            usesCgroupV2: ContainerdRuntimeService.usesCgroupV2, taskMounts: []
        ).build()
        result.root.path = root
        result.mounts.removeAll { $0.type == "bind" }
        result.mounts.append(.init(destination: "/file", type: "bind", source: "/bin/sh", options: ["rbind"]))
        return result
    }

    private func create(with runtime: NodeRuntimes.Runtime) async throws(SwarmError) {
        try Directory.make(root)
        let bytes: [UInt8] = try ImageService.encode(try specification())
        try await containerdOnce("Containers.Create") {
            _ = try await client.containers.create(
                .with {
                    $0.container.id = Self.id
                    try configuration.select(runtime, in: &$0)
                    $0.container.spec.typeURL = "types.containerd.io/opencontainers/runtime-spec/1/Spec"
                    $0.container.spec.value = Data(bytes)
                }, options: ContainerdClient.quick)
        }
        try await containerdOnce("Tasks.Create") {
            _ = try await client.tasks.create(.with { $0.containerID = Self.id }, options: ContainerdClient.slow)
        }
    }

    /// What fails is tried again before the next trial.
    private func remove() async {
        await client.killTask(Self.id)
        try? await containerdOnce("Tasks.Delete") {
            _ = try await client.tasks.delete(.with { $0.containerID = Self.id }, options: ContainerdClient.slow)
        }
        try? await containerdOnce("Containers.Delete") {
            _ = try await client.containers.delete(.with { $0.id = Self.id }, options: ContainerdClient.quick)
        }
        try? FileManager.default.removeItem(atPath: root)
    }
}
