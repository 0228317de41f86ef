package import SwarmModel

/// The priority by which admission and the scheduler go. A sidecar has its partner's.
extension ObjectStore {
    package func priority(of spec: ServiceSpec) -> Int { (partner(of: spec)?.spec ?? spec).options.placementPriority }

    package func priority(of task: SwarmTask) -> Int { main(of: task).ownPriority }

    /// The task itself, or a sidecar's partner.
    package func main(of task: SwarmTask) -> SwarmTask { task.partnerID.flatMap { tasks[$0] } ?? task }
}
