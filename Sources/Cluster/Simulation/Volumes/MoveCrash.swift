import Execution
import Store
import SwarmCore
import SwarmModel

/// The crash of one party at one step of a move.
struct MoveCrash: Hashable {
    enum Step: CaseIterable {
        /// Each pass, before and after its result is stored.
        case preparing, prepared, stopping, finishing, finished
        /// The target has not confirmed its copy.
        case committed
        /// The source has not set its copy aside.
        case confirmed
    }

    enum Victim: CaseIterable { case source, target, leader }

    static let all: [MoveCrash] = Step.allCases.flatMap { step in Victim.allCases.map { .init(step: step, victim: $0) }
    }

    let step: Step
    let victim: Victim
}

extension World {
    /// After the agreed state has moved forward.
    mutating func observeVolumes(since before: ObjectStore) throws(Violation) {
        let store: ObjectStore = checker.truth
        checker.losses.observe(store, at: now)
        if plan.workloads.contains(HomeWorkload.name) { try volumes.homes.observe(store, at: now) }
        guard store.volumes.count > 0 else { return }
        if !volumes.isReminding { schedule(.volumes(.reminder), after: 3_000_000_000) }
        volumes.isReminding = true
        volumes.check.noteSilentNodes(in: store)
        for volume in store.volumes.all where volume != before.volumes[volume.name] {
            note(
                "volume \(volume.name) is \(volume.copy.generation)/\(volume.copy.id.prefix(5))@\(volume.hostname) "
                    + "\(volume.origin?.rawValue ?? "confirmed")\(volume.hasData ? "" : " without data")"
                    + "\(volume.isMissing ? " missing" : "") \(volume.moveFailure?.reason ?? "")"
                    + (volume.slot.map { " of slot \($0.slot)\($0.isReleased ? ", released" : "")" } ?? ""))
        }
        for new in store.volumes.operations where new != before.volumes.operation(id: new.id) {
            note(
                "\(new.action) \(new.id.prefix(5)) of \(new.names) to \(new.node) (\(new.cause)) is \(new.phase)"
                    + "\(new.result == nil ? "" : ", done") \(new.error ?? "")")
        }
        if ambushVictim != nil { schedule(.volumes(.ambush), after: 0) }
    }

    mutating func springAmbush() {
        guard let node = ambushVictim, let (moveCrash, downtime) = volumes.ambush.take() else { return }
        note("a move is \(moveCrash.step), and its \(moveCrash.victim) fails")
        volumes.crashes.insert(moveCrash)
        crash(node, losingContainers: chance(300))
        schedule(.restart(node: node), after: downtime * 1_000_000)
    }

    private var ambushVictim: Int? {
        guard let crash = volumes.ambush?.crash, !isCalm,
            let move = checker.truth.volumes.operations.first(where: { step(of: $0) == crash.step })
        else { return nil }
        let node: Int? =
            switch crash.victim {
            case .source: move.volumes.first?.source.flatMap(index(of:))
            case .target: index(of: move.node)
            case .leader: leader
            }
        return node.flatMap { nodes[$0].isUp ? $0 : nil }
    }

    private func step(of move: VolumeOperation) -> MoveCrash.Step? {
        guard move.action == .move, move.result?.error == nil, let item = move.volumes.first else { return nil }
        switch move.phase {
        case .preparing: return move.result == nil ? .preparing : .prepared
        case .stopping: return .stopping
        case .finishing: return move.result == nil ? .finishing : .finished
        case .uploading, .failed: return nil
        case .completed:
            guard let record = checker.truth.volumes[item.name], record.copy.id == move.id,
                let source = item.source.flatMap(index(of:))
            else { return nil }
            guard record.origin == nil else { return .committed }
            return nodes[source].volumeDisk.volumes[item.name]?.marker?.copy == item.copy ? .confirmed : nil
        }
    }
}
