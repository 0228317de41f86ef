import Scheduling
import Store
import SwarmCore
import SwarmModel

extension Workspace {
    /// Turns a start-first update into a stop-first one if the new task waits for the old one's devices, because it
    /// would wait for ever. The old task still runs until the new one is prepared. Returns whether it did so.
    mutating func passDevices(to new: SwarmTask, in slot: Slot, among all: some Sequence<Slot>) -> Bool {
        guard let replacement = new.replacement, replacement.reason == .update, replacement.order == .startFirst,
            new.isLive, new.isUnplaceable, let old = slot.live.first(where: { $0.id == replacement.predecessor }),
            let held = old.devices, let node = old.nodeID
        else { return false }
        // Another slot is about to free a device, which spares this one the interruption.
        let isFreeing: Bool = all.lazy.flatMap(\.tasks).contains { task in
            guard task.devices != nil, !task.isStopped, store.nodes[task.nodeID ?? ""]?.cannotStop(task) == false
            else { return false }
            return !task.isCurrent || task.isReplacing && !task.isStandby
        }
        guard !isFreeing, let service = store.services[new.serviceID ?? ""] else { return false }
        let survey = NodeSurvey(of: store, at: now)
        let isBound: Bool = new.nodeID != nil || new.volumeNode != nil || service.spec.options.placementSticky
        let needs: [Requirement] = NodeSurvey.requirements(of: new) + survey.affinities(of: service)
        let fits: [NodeSurvey.Fit] = survey.fits(needs, of: service.id, on: isBound ? node : nil)
        let lacksDevices: Bool = (fits.first { $0.node.id == node }?.unmet ?? []).contains { requirement in
            switch requirement {
            case .devices: true
            case .generic(let kind, _): held.contains { $0.hasPrefix(kind + "=") }
            default: false
            }
        }
        // The scheduler's refusal may be out of date.
        guard lacksDevices, !fits.contains(where: \.unmet.isEmpty) else { return false }
        var standby: SwarmTask = new
        // No node has the task yet, so what is wanted of it can still go back.
        standby.desiredState = .ready
        standby.replacement?.order = .stopFirst
        draft.put(.task(standby))
        return true
    }
}
