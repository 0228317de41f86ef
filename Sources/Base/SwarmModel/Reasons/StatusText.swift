/// Finds the reason of a status that has only text, such as one of Docker or of runc.
///
/// This is the only place that reads those texts. They are fixed, so a reworded message needs no change here.
package enum StatusText {
    private static let beginnings: [(String, StatusReason)] = [
        ("not ready", .notReady), ("quarantined", .quarantined), ("unhealthy container", .unhealthy),
        ("assigned node no longer meets constraints", .nodeUnsuitable), ("waiting for ", .awaitsStorage),
        ("the container was lost", .containerLost),
    ]
    private static let failures: [(StatusReason, [String])] = [
        (.registryLimit, ["toomanyrequests", "HTTP status: 429"]), (.loginRefused, ["refused the credentials given"]),
        (.noSuchImage, ["No such image", "no matching manifest", "pull access denied"]),
        (.mountFailed, ["invalid mount config", "mounting volume", "failed to mount", "volume plugin"]),
        (.portInUse, ["is already in use by another process", "in use by swarmd", "port is already allocated"]),
        (.commandFailed, ["executable file not found", "exec: \""]),
    ]

    static func reason(of status: TaskStatus) -> StatusReason? {
        if let text = status.err, !text.isEmpty {
            return reason(ofError: text) ?? (status.state == .new ? .noAddress : nil)
        }
        guard let text = status.message, text.utf8.count > "starting".utf8.count else { return nil }
        return text.hasPrefix("draining: ") ? .draining : text.hasPrefix("not ready") ? .notReady : nil
    }

    package static func reason(ofError text: String) -> StatusReason? {
        if text.hasPrefix("task: non-zero exit (") {
            if text.hasSuffix("unhealthy container") { return .unhealthy }
            return text.hasSuffix(": out of memory") ? .outOfMemory : .exited
        }
        if text.hasPrefix("no suitable node") { return reason(ofRefusal: text) }
        return beginnings.first { text.hasPrefix($0.0) }?.1 ?? failures.first { $0.1.contains { text.contains($0) } }?.0
    }

    private static func reason(ofRefusal text: String) -> StatusReason {
        if text.hasSuffix("which has no room for a second task)") { return .noRoomBesidePredecessor }
        if text.hasPrefix("no suitable node (the slot's volumes are on ") { return .volumeNode }
        if text.hasPrefix("no suitable node (volume ") {
            return text.contains("swarmctl volume restore") ? .volumeLost : .volumeWait
        }
        if text.contains("max replicas per node") { return .maxReplicas }
        return text.contains("host-mode port already in use") ? .hostPortInUse : .noSuitableNode
    }

    static func reason(of status: UpdateStatus) -> StatusReason? {
        guard let text = status.message else { return nil }
        if text.hasPrefix("canary ") {
            if text.contains("is quarantined") { return .canaryQuarantined }
            return text.contains("waiting for promotion") ? .canaryAwaitsPromotion : .canaryRunning
        }
        if text.hasPrefix("rollback completed: ") { return .rolledBack }
        if text.hasPrefix("update completed: ") { return .missedDeadline }
        let rest: Substring = text.drop { $0 != " " }
        return rest.hasPrefix(" is waiting for a free IP address") ? .noAddress : nil
    }
}
