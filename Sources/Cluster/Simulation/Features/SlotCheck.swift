import Store
import SwarmCore
import SwarmModel

/// A slot has one task that is meant to run. It may also have a canary, and one start-first successor of that task.
enum SlotCheck {
    static func check(_ service: Service, in store: ObjectStore) throws(Violation) {
        guard !service.spec.isJob else { return }
        let wanted: [SwarmTask] = store.tasks(ofService: service.id).filter {
            $0.desiredState == .running && !$0.status.state.isTerminal
        }
        for (slot, tasks) in Dictionary(grouping: wanted, by: \.displayName).sorted(by: { $0.key < $1.key }) {
            let own: [SwarmTask] = tasks.filter { $0.isCanary != true }
            let successor: SwarmTask? = own.first { new in
                new.isReplacing && new.replacement?.order == .startFirst
                    && own.contains { $0.id == new.replacement?.predecessor }
            }
            // A quarantined successor cannot be stopped to make room for a promoted canary.
            let limit: Int = successor.map { $0.quarantine == nil ? 2 : 3 } ?? 1
            guard own.count > limit else { continue }
            throw Violation(text: "slot \(slot) has too many tasks: \(own.map(\.id))")
        }
    }
}
