import Store
import SwarmCore
import SwarmModel

/// The room that a service takes together with its sidecars, and what would keep it from giving that room up.
struct RoomClaim {
    private let spec: ServiceSpec
    private let task: SwarmTask

    init(_ spec: ServiceSpec, sidecars: [ServiceSpec]) {
        var task: SwarmTask = SwarmTask(id: "", spec: spec.taskTemplate, serviceLabels: spec.labels)
        task.sidecars = sidecars.map { SidecarNeed(Service(id: "", spec: $0)) }
        (self.spec, self.task) = (spec, task)
    }

    var reservesRoom: Bool { task.reservesRoom }

    /// Whether it has larger tasks than the other. Their number is free, so that a scale-down can be undone.
    func exceeds(_ other: RoomClaim) -> Bool { task.reservesMore(than: other.task) }

    var obstaclesToPreemption: [String] {
        let limit: Int64 = TaskPriority.longestStop.components.seconds / 60
        let all: [(applies: Bool, text: String)] = [
            (spec.options.placementSticky, "placement.sticky keeps its tasks from being preempted"),
            (spec.options.hasPrimaryProbe, "primary.* keeps its tasks from being preempted"),
            (spec.options.disruptionMax != nil, "disruption.max can keep its tasks from being preempted"),
            (hasData, "a local volume keeps its tasks from being preempted"),
            (task.stopsSlowly, "its drain and stop grace periods add up to more than \(limit) minutes"),
        ]
        return all.filter(\.applies).map(\.text)
    }

    /// Whether its tasks write to a local volume, or can come to claim a tracked one.
    private var hasData: Bool {
        TaskPriority.writesToVolume(spec.taskTemplate) && !spec.isJob
            || VolumeMount.all(of: Service(id: "", spec: spec)).contains(where: \.hasOneSlot)
            || task.sidecars?.contains(where: \.hasLocalVolume) == true
    }
}
