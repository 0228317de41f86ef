package import SwarmModel

/// The order in which a task and its sidecars start and stop. Their node decides it alone, also without managers.
///
/// Start: all are prepared, then the `first` sidecars, the partner and the `after` sidecars become ready in turn.
/// Stop: the partner drains, and the same follows backwards. The partner's task ends last, because it holds the
/// addresses, the room and the volumes of all.
/// An independent sidecar keeps this order, but its partner waits for it only to stop.
package struct SidecarGroup {
    package struct Member {
        let task: SwarmTask
        let machine: TaskMachine

        package init(_ task: SwarmTask, _ machine: TaskMachine) { (self.task, self.machine) = (task, machine) }

        var isFirst: Bool { task.options.sidecarOrder == .first }
        fileprivate var isWanted: Bool { !machine.hasEnded && machine.desired <= .complete }

        /// A sidecar that has done its work, or whose service is being removed, holds nothing back.
        var isExcused: Bool {
            machine.desired == .remove || machine.status.state == .complete && task.spec.restartCondition != "any"
        }
    }

    let partner: Member?
    let sidecars: [Member]
    private let isPartnerLost: Bool

    /// A restarted node adopts a partner without a process only once it hears from a manager.
    package init(partner: Member?, sidecars: [Member], isPartnerLost: Bool) {
        (self.partner, self.sidecars, self.isPartnerLost) = (partner, sidecars, isPartnerLost)
    }

    package var gates: [(task: ObjectID, gate: SidecarGate)] {
        sidecars.filter { !$0.machine.hasEnded }.map { ($0.task.id, gate(ofSidecar: $0)) }
            + (partner.map { [($0.task.id, gate(ofPartner: $0))] } ?? [])
    }

    private var hasLaterProcess: Bool { sidecars.contains { !$0.isFirst && $0.machine.mayHaveProcess } }

    private func gate(ofPartner partner: Member) -> SidecarGate {
        func missing(_ isMet: (Member) -> Bool) -> String? {
            partner.task.neededSidecars.first { need in
                !sidecars.contains { $0.task.serviceID == need.serviceID && ($0.isExcused || $0.isWanted && isMet($0)) }
            }?.name
        }
        var gate: SidecarGate = SidecarGate()
        gate.unprepared = missing { $0.machine.status.state >= .ready }
        gate.unstarted = missing { $0.isFirst ? $0.machine.status.isReady : $0.machine.desired >= .running }
        gate.unready = missing(\.machine.status.isReady)
        if let name = partner.task.neededSidecars.first(where: { $0.hasFailed == true })?.name {
            gate.failure = TaskEnd(.failed, "starting", error: "sidecar \(name) has failed, and is not restarted")
        }
        (gate.holdsSignal, gate.holdsEnd) = (hasLaterProcess, sidecars.contains { !$0.machine.hasEnded })
        return gate
    }

    private func gate(ofSidecar sidecar: Member) -> SidecarGate {
        var gate: SidecarGate = SidecarGate(sidecar.task)
        guard let machine = partner?.machine else {
            gate.stop = isPartnerLost ? .now : .free
            return gate
        }
        guard !machine.isLeaving else {
            let isDue: Bool = sidecar.isFirst ? !machine.mayHaveProcess && !hasLaterProcess : machine.hasDrained
            gate.stop = isDue || !sidecar.machine.mayHaveProcess ? .now : .held
            return gate
        }
        (gate.hasNamespace, gate.hasNetwork) = (machine.hasNamespace, machine.hasNetwork)
        // Held until now, because the assignment that stops it may stop its partner too.
        if !sidecar.isWanted { gate.stop = .free }
        // The partner's volumes may be on their way to this node, and its resolv.conf comes with its container.
        let hasVolumes: Bool = sidecar.task.spec.containerSpec?.mounts?.contains(where: \.outlivesTask) == true
        gate.mayCreate = machine.hasContainer || !hasVolumes && !sidecar.task.options.sidecarIndependent
        gate.mayStart = sidecar.isFirst ? machine.mayHaveProcess || machine.isStartDue : machine.hasPassedChecks
        return gate
    }
}
