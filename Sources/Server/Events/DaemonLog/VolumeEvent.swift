package import Store
package import SwarmCore
import SwarmModel
package import SwarmNode

/// Something that happened to a tracked volume. It becomes an event of the API and a line of the daemon's log.
package struct VolumeEvent: Sendable, Equatable {
    static let actions: [String] = [
        "move", "backup", "restore", "verify", "lost", "found", "failover", "start-empty", "separate",
    ]

    private let action: String
    private let name: String
    private let stack: String?
    private let level: LogEntry.Level
    private let message: String
    private let attributes: [String: String]

    /// `store` has applied the commit. It is read only if the commit can concern a volume.
    package static func all(in commit: Commit, _ store: @autoclosure () -> ObjectStore) -> [VolumeEvent] {
        let changes: [StoreChange] = commit.changes.filter(isRelevant)
        guard !changes.isEmpty else { return [] }
        let store: ObjectStore = store()
        let (before, after) = (
            withNodes(of: changes.reversed(), \.before, store), withNodes(of: changes, \.after, store)
        )
        var events: [VolumeEvent] = []
        var written: Set<String> = []
        for change in changes {
            if let operation: VolumeOperation = payload(change.after) {
                events += steps(from: payload(change.before), to: operation, store)
            } else if let new: TrackedVolume = payload(change.after) {
                let old: TrackedVolume? = payload(change.before)
                written.insert(new.name)
                events += [old.flatMap { replacement(of: $0, by: new) ?? reach(from: $0, before, to: new, after) }]
                    .compactMap(\.self)
                if let reason = new.restoreObstacle, reason != old?.restoreObstacle, new.hasRestoreFailed != true {
                    let attributes: [String: String] = ["state": "blocked", "reason": reason]
                    events.append(VolumeEvent("restore", new, .warning, "lost volume is not restored", attributes))
                }
                events += new.separateServices.filter { old?.separateServices.contains($0) != true }.map {
                    let message: String = "service uses a separate copy of the volume, which is not protected"
                    return VolumeEvent("separate", new, .warning, message, ["service": $0])
                }
            }
        }
        // A node may hold many volumes that no service names any more.
        for case .node(let node)? in changes.map({ $0.after ?? $0.before }) {
            events += store.volumes.owned(by: node.id)
                .filter { written.insert($0.name).inserted && !store.followers(ofVolume: $0.name).isEmpty }
                .compactMap { reach(from: $0, before, to: $0, after) }
        }
        return events
    }

    package func event(at time: Timestamp) -> SwarmEvent {
        var event: SwarmEvent = SwarmEvent(
            type: "volume", action: action, actorID: name, attributes: attributes, scope: "swarm", time: time)
        (event.attributes["name"], event.stack) = (name, stack)
        return event
    }

    var logEntry: LogEntry {
        var fields: [String: String] = attributes
        let state: String = fields.removeValue(forKey: "state").map { "." + $0 } ?? ""
        fields["volume.name"] = name
        return LogEntry(level, event: "volume." + action + state, message, fields)
    }

    private static func isRelevant(_ change: StoreChange) -> Bool {
        switch (change.before, change.after) {
        case (.node(let old)?, .node(let new)?): (old.status.state == "down") != (new.status.state == "down")
        case (.node?, nil): true
        case (_, .resource(let new)?): new.spec.kind == TrackedVolume.kind || new.spec.kind == VolumeOperation.kind
        default: false
        }
    }

    private static func payload<Payload: ResourcePayload>(_ object: StoreObject?) -> Payload? {
        guard case .resource(let resource)? = object, resource.spec.kind == Payload.kind else { return nil }
        return try? resource.spec.payload(as: Payload.self)
    }

    /// The store with the changed nodes as they are on one side of the commit.
    private static func withNodes(
        of changes: [StoreChange], _ side: (StoreChange) -> StoreObject?, _ store: ObjectStore
    ) -> ObjectStore {
        var draft: StoreDraft = StoreDraft(store, maximumActions: .max)
        for change in changes {
            guard case .node(let node)? = change.after ?? change.before else { continue }
            if let object = side(change) { draft.put(object) } else { draft.remove(.node, node.id) }
        }
        return draft.store
    }

    private static func steps(from old: VolumeOperation?, to new: VolumeOperation, _ store: ObjectStore)
        -> [VolumeEvent]
    {
        guard old?.isActive != new.isActive else { return [] }
        let state: String = new.isActive ? "started" : new.phase.rawValue
        func nodeName(_ id: ObjectID) -> String { store.nodes[id]?.displayName ?? id }
        return new.volumes.map { item in
            var attributes: [String: String] = ["state": state, "operation": new.id, "cause": new.cause]
            attributes[new.action == .move ? "to" : "node"] = nodeName(new.node)
            if new.action == .move { attributes["from"] = item.source.map(nodeName) }
            attributes["target"] = new.backup?.target ?? new.restore?.target
            attributes["snapshot"] = new.result?.snapshots[item.name]?.id ?? new.restore?.snapshot
            if let time = new.restore?.backupTime?.inWholeSeconds {
                attributes["backup.time"] = time.description
                attributes["backup.age"] = GoDuration.format((new.startedAt.inWholeSeconds - time).wholeNanoseconds)
            }
            attributes["error"] = new.error(withOutput: false)
            return VolumeEvent(
                action: new.action.rawValue, name: item.name, stack: new.stack ?? store.volumes[item.name]?.stack,
                level: new.phase == .failed ? .warning : .info, message: "volume \(new.action.noun) \(state)",
                attributes: attributes)
        }
    }

    private static func replacement(of old: TrackedVolume, by new: TrackedVolume) -> VolumeEvent? {
        guard old.hasData, new.copy != old.copy, new.origin == .failover || new.origin == .empty else { return nil }
        return VolumeEvent(
            new.origin == .failover ? "failover" : "start-empty", old, .warning,
            "volume starts again without its data, which was left on its former node",
            ["from": old.hostname, "to": new.hostname])
    }

    private static func reach(
        from old: TrackedVolume, _ before: ObjectStore, to new: TrackedVolume, _ after: ObjectStore
    ) -> VolumeEvent? {
        guard before.isLost(old) != after.isLost(new) else { return nil }
        guard let loss = after.loss(of: new) else {
            // A restore has its own event.
            guard new.hasData, new.copy == old.copy || new.origin != .staged else { return nil }
            return VolumeEvent("found", new, .info, "volume's data is available again", ["node": new.hostname])
        }
        return VolumeEvent(
            "lost", new, .warning, "volume's data is out of reach", ["node": new.hostname, "reason": loss.rawValue])
    }
}

extension VolumeEvent {
    private init(
        _ action: String, _ volume: TrackedVolume, _ level: LogEntry.Level, _ message: String,
        _ attributes: [String: String]
    ) {
        self.init(
            action: action, name: volume.name, stack: volume.stack, level: level, message: message,
            attributes: attributes.filter { !$0.value.isEmpty })
    }
}
