package import Dispatching
package import Execution
package import LoadBalancer
package import Overlay
package import Ports
package import SwarmCore
package import SwarmModel

/// What the agent asks of its node; answers come back as ``AgentEvent``.
package enum AgentEffect: Sendable {
    case ensureImage(task: ObjectID, image: String, registryAuth: String?)
    case createContainer(task: ObjectID, ContainerRequest)
    case startContainer(task: ObjectID, containerID: String)
    case stopContainer(task: ObjectID, containerID: String, gracePeriod: Duration)
    case removeContainer(task: ObjectID, containerID: String)
    /// This node sends the task nothing more: answer `.withdrawn` when it has drained.
    case awaitWithdrawal(task: ObjectID)
    case drain(task: ObjectID, DrainEffect)
    /// Make the kernel and the resolvers match; answered by `.networkApplied` with the same version.
    case applyNetworking(DesiredNetworking, NameSpaceView, version: UInt64)
    case report([ObjectID: TaskStatus])
    /// Answered by `TaskEvent.leased`. Without a term, it only makes sure that the present lease is guarded.
    case lease(task: ObjectID, containerID: String, term: Range<Instant>?)
    /// Verdicts come back as `TaskEvent.readiness` and `.externalReadiness`.
    case probe(ProbeChange)
    /// Nil ends the watch. What is found comes back as `TaskEvent.listeners`.
    case watchPorts(task: ObjectID, PortWatch?, hasHadTime: Bool)
}

package enum AgentEvent: Sendable {
    /// What the runtime holds when the agent comes up, standalone containers included; nothing else is accepted before
    /// it, but for `.configured`.
    case found([ContainerInfo])
    /// The configurations of this node that networks of the swarm may be made from, and the subnets that its own
    /// networks and the host's routes occupy.
    case configured([LocalNetwork], occupied: [IPv4Subnet] = [])
    case assigned(Assignment)
    /// What was assigned before the restart; no manager has been heard since.
    ///
    /// The agent goes on with what runs, and with its names and balancers. It starts nothing and removes nothing:
    /// a task whose process did not survive may run elsewhere by now, and one that is missing here may have come
    /// after this was stored. Both wait for `.assigned`, which also stops what was replaced meanwhile.
    case restored(Assignment)
    case task(ObjectID, TaskEvent)
    case externalReadiness(endpoint: ObjectID, isReady: Bool)
    case container(ContainerEvent)
    /// `failures`: by container id, in words; `ports`: published ports that this node could not open.
    case networkApplied(version: UInt64, failures: [String: String], ports: [PublishedPort.Key: String])
    /// A container's network namespace exists, while the rest of a network version is still being applied.
    case namespaceCreated(containerID: String)
    /// Nodes that gossip holds for dead: they get no traffic.
    case unreachable(Set<ObjectID>)
    /// The data-path addresses of all other members that gossip knows, dead ones included: they may come back.
    case peers([ObjectID: IPv4Address])
    /// The attachments whose containers are on their networks by now.
    case attached(Set<ObjectID>)
    /// What standalone containers write to, or are about to, by the container's name.
    case standaloneWriters([String: StandaloneWriter])
    case leave
}
