import SwarmCore
import SwarmModel

/// Has containerd, its shim and a runtime set up a container, and removes it before its program starts.
struct StartTrial: Sendable {
    enum Outcome: Sendable, Equatable {
        case passed
        case failed(String)
        /// containerd did not answer, or the disk is full. Others report both.
        case unknown
    }

    let container: TrialContainer

    func run(with runtime: NodeRuntimes.Runtime) async -> Outcome {
        // A daemon that was killed may have left one.
        await container.remove()
        var outcome: Outcome = .passed
        do throws(SwarmError) {
            try Directory.make(container.directory)
            var specification = try container.specification(ContainerSpec(image: "", args: ["/file"]))
            specification.root.path = container.directory
            specification.mounts.append(
                .init(destination: "/file", type: "bind", source: "/bin/sh", options: ["rbind"]))
            try await container.create(specification, with: runtime)
        } catch {
            let isUnknown: Bool = error.isUnanswered || error.code == .resourceExhausted || error.rpc == nil
            outcome = isUnknown ? .unknown : .failed(error.message)
        }
        await container.remove()
        return outcome
    }
}
