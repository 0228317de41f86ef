import ContainerdAPI
import FoundationEssentials
import SwarmCore
import SwarmModel
import SwiftProtobuf

/// containerd stores the program with the container, so a container keeps it whatever becomes of the node's settings.
extension RuntimeConfiguration {
    /// runc stands in for a crun that nobody asked for, and that cannot run this container.
    func runtime(
        named name: String?, crun: CrunFitness, hasReadOnlyMount: Bool
    ) throws(SwarmError) -> NodeRuntimes.Runtime {
        let runtime: NodeRuntimes.Runtime = try runtimes.runtime(named: name)
        guard name == nil, runtime.name == NodeRuntimes.crun, !runtime.isShim else { return runtime }
        let needsRunc: Bool =
            switch crun {
            case .full: false
            case .lacksReadOnlyMounts: hasReadOnlyMount
            case .unsuitable: runtimes.chosenName == nil
            }
        return needsRunc ? try runtimes.runtime(named: NodeRuntimes.runc) : runtime
    }

    /// Sets the shim of a new container, and for runc's shim the program that it runs.
    func select(
        _ runtime: NodeRuntimes.Runtime, in request: inout Containerd_Services_Containers_V1_CreateContainerRequest
    ) throws {
        request.container.runtime.name = runtime.isShim ? runtime.target : "io.containerd.runc.v2"
        guard !runtime.isShim else { return }
        let options = Containerd_Services_Events_V1_RuncOptions.with {
            $0.root = runDirectory + "/runc"
            if runtime.name != NodeRuntimes.runc { $0.binaryName = runtime.target }
        }
        let encoded: [UInt8] = try options.serializedBytes()
        // containerd 1.6 wants bare type names, not SwiftProtobuf's prefixed ones.
        request.container.runtime.options.typeURL = "containerd.runc.v1.Options"
        request.container.runtime.options.value = Data(encoded)
    }
}
